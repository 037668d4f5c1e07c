package fair_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
)

type unlocker interface{ Unlock(context.Context) error }

// locker is a fair, a watchdog or a monitored Locker.
type locker[K unlocker] interface {
	Lock(context.Context, string, time.Duration) (K, error)
}

func mustLock[K unlocker](t *testing.T, l locker[K]) K {
	t.Helper()
	lock, err := l.Lock(t.Context(), lockName, ttl)
	require.NoError(t, err)
	t.Cleanup(func() { _ = lock.Unlock(ctx) }) // or a failed subtest would block the next
	return lock
}

// startWaiter acquires and releases the lock in the background, and then sends the time at which
// it acquired.
func startWaiter[K unlocker](t *testing.T, l locker[K]) <-chan time.Time {
	result := make(chan time.Time, 1)
	var wg sync.WaitGroup
	t.Cleanup(wg.Wait)
	wg.Go(func() {
		waiting, cancel := context.WithTimeout(t.Context(), waitTimeout)
		defer cancel()
		lock, err := l.Lock(waiting, lockName, ttl)
		acquired := time.Now()
		if assert.NoError(t, err) {
			assert.NoError(t, lock.Unlock(ctx))
		}
		result <- acquired
	})
	return result
}

// handOff releases a lock and returns how long the waiter took to acquire it.
func handOff(t *testing.T, held unlocker, waiter <-chan time.Time) time.Duration {
	t.Helper()
	released := time.Now()
	require.NoError(t, held.Unlock(ctx))
	return (<-waiter).Sub(released)
}

// holdBriefly acquires the lock, checks that there is no other holder, and releases it.
func holdBriefly[K unlocker](t *testing.T, l locker[K], holders *atomic.Int32) {
	lock, err := l.Lock(t.Context(), lockName, ttl)
	if !assert.NoError(t, err) {
		return
	}
	assert.EqualValues(t, 1, holders.Add(1), "mutual exclusion was violated")
	time.Sleep(time.Millisecond)
	holders.Add(-1)
	assert.NoError(t, unlockUnderLoad(ctx, lock))
}

// unlockUnderLoad repeats an Unlock that times out. No option extends its two seconds, which are
// too few if the machine stalls, or if thousands of commands wait for a connection.
func unlockUnderLoad(ctx context.Context, lock unlocker) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	err := lock.Unlock(ctx)
	for errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		err = lock.Unlock(ctx)
		if errors.Is(err, fair.ErrReleaseUnconfirmed) {
			return nil // the send that timed out was executed
		}
	}
	return err
}

func awaitQueueLength(t *testing.T, admin *redis.Client, n int64) {
	t.Helper()
	reached := func() bool { return admin.ZCard(ctx, queueKey).Val() == n }
	require.Eventually(t, reached, waitTimeout, pollInterval, "want %d waiters", n)
}

func awaitSubscription(t *testing.T, admin *redis.Client) {
	t.Helper()
	subscribed := func() bool { return len(admin.PubSubChannels(ctx, "wake:*").Val()) > 0 }
	require.Eventually(t, subscribed, waitTimeout, pollInterval, "no waiter has subscribed")
}

func countQueues(admin *redis.Client) int { return len(admin.Keys(ctx, "queue:*").Val()) }
