package watchdog

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

// While Redis hangs, rollbacks occupy one connection and a bounded number of goroutines.
func TestRollbackQueueIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running, sending atomic.Int32
		hang := func(ctx context.Context) error {
			sending.Add(1)
			defer sending.Add(-1)
			<-ctx.Done()
			return retryableError{ctx.Err()}
		}
		q := newRollbackQueue()
		for range 2 * maxQueuedRollbacks {
			running.Add(1)
			go func() {
				defer running.Add(-1)
				q.run(t.Context(), hang)
			}()
		}

		time.Sleep(unlockTimeout + time.Second)
		assert.EqualValues(t, 1, sending.Load())
		assert.EqualValues(t, maxQueuedRollbacks, running.Load())
		time.Sleep(rollbackTimeout)
		assert.Zero(t, running.Load())
	})
}
