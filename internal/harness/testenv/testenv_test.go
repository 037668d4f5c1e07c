package testenv

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLong(t *testing.T) {
	for _, tc := range []struct {
		value string
		long  bool
		size  int
	}{
		{"", false, 0},
		{"0", false, 0},
		{"false", false, 0},
		{"no", false, 0},
		{"off", false, 0},
		{"1", true, 100},
		{"0.1", true, 10},
		{"yes", true, 0},
	} {
		t.Setenv(longVariable, tc.value)
		assert.Equal(t, tc.long, Long(), "%q", tc.value)
		assert.Equal(t, tc.size, LongRunSize(100), "%q", tc.value)
	}
}
