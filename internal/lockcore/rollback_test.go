package lockcore

import (
	"context"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var defaultOptions = DefaultOptions()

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
		s := NewServer(nil)
		began := time.Now()
		for range 2 * maxQueuedRollbacks {
			running.Add(1)
			go func() {
				defer running.Add(-1)
				s.rollBack(t.Context(), began, &defaultOptions, hang)
			}()
		}

		time.Sleep(UnlockTimeout + time.Second)
		assert.EqualValues(t, 1, sending.Load())
		assert.EqualValues(t, maxQueuedRollbacks, running.Load())
		time.Sleep(cleanupTimeout)
		assert.Zero(t, running.Load())
	})
}

// Without a ReadTimeout, a release can keep its turn indefinitely. The others still give up.
func TestQueuedRollbackTimesOutWithoutItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewServer(nil)
		s.afterOutage.turn <- struct{}{}
		start := time.Now()
		fail := func(context.Context) error { return retryableError{io.EOF} }
		s.rollBack(t.Context(), start, &defaultOptions, fail)
		assert.Equal(t, backgroundDelay+cleanupTimeout, time.Since(start))
	})
}

func TestFullRollbackQueueAcceptsOnlyOlderAcquires(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	q := newRollbackQueue()
	for range maxQueuedRollbacks {
		require.True(t, q.join(at(10)))
	}
	assert.False(t, q.join(at(11)))
	assert.False(t, q.join(at(10)), "a rejected acquire has become the newest")
	assert.True(t, q.join(at(1)))
	assert.True(t, q.join(at(2)), "an older acquire has become the newest")
}

// Each rollback passes on its turn and its place, so the queue works for more than one outage.
func TestRollbackQueueIsReusable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewServer(nil)
		for i := range maxQueuedRollbacks + 1 {
			calls := 0
			s.rollBack(t.Context(), time.Now(), &defaultOptions, func(context.Context) error {
				calls++
				if calls == 1 {
					return retryableError{io.EOF}
				}
				return nil
			})
			require.Equal(t, 2, calls, "rollback %d", i+1)
		}
	})
}
