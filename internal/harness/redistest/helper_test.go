package redistest

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

// eventually waits until condition is true, and fails the test after waitTimeout.
func eventually(t *testing.T, condition func() bool) {
	t.Helper()
	require.Eventually(t, condition, waitTimeout, pollInterval)
}

// async calls f on a new goroutine, and returns a channel that receives its result.
func async(f func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- f() }()
	return result
}

// recorder is a testing.TB that records a skip or a failure instead of reporting it.
type recorder struct {
	testing.TB
	text string
}

func (r *recorder) Skip(args ...any) {
	r.text = "skip: " + fmt.Sprint(args...)
	runtime.Goexit()
}

func (r *recorder) Fatal(args ...any) {
	r.text = "fatal: " + fmt.Sprint(args...)
	runtime.Goexit()
}

func (r *recorder) Errorf(format string, args ...any) {
	r.text = "error: " + fmt.Sprintf(format, args...)
}
