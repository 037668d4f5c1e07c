package testenv

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestOnlyTimeoutsAreRetried(t *testing.T) {
	for _, tc := range []struct {
		takes time.Duration
		err   error
		calls int
	}{
		{time.Second, io.EOF, 1},
		{25 * time.Second, nil, 1},
		{25 * time.Second, io.EOF, 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			calls := 0
			err := RetryTimeouts(t.Context(), 2*time.Second, func() error {
				calls++
				time.Sleep(tc.takes)
				return tc.err
			})
			assert.Equal(t, tc.err, err)
			assert.Equal(t, tc.calls, calls)
		})
	}
}
