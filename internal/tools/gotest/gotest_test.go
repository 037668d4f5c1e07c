package gotest

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRunFlag(t *testing.T) {
	assert.Equal(t, `-run=^TestA$|^TestB$/^1\.5s$`, RunFlag("TestA", "TestB/1.5s"))
}

func TestResult(t *testing.T) {
	failed := Result{Output: "--- FAIL: TestA (0s)\n    --- FAIL: TestA/b (0s)\nFAIL\tx\t1s\n"}
	assert.True(t, failed.Started())
	assert.True(t, failed.Built())
	assert.False(t, failed.Panicked())
	assert.Equal(t, []string{"TestA", "TestA/b"}, failed.FailedTests())

	assert.False(t, Result{Output: "go: errors parsing go.mod\n"}.Started())
	assert.False(t, Result{Output: "FAIL\tx [build failed]\n"}.Built())
	assert.True(t, Result{Output: "panic: boom\nFAIL\tx\t1s\n"}.Panicked())
}
