package fair_test

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/redistest"
)

// The primary crashes while one client holds the lock and two wait, and the Sentinels promote the
// replica. The holder keeps the lock, and both waiters acquire it on the new primary, one at a
// time, once it is released.
func TestWaitersSurviveSentinelFailover(t *testing.T) {
	const (
		waiters = 2
		// longTime outlasts a failover on a busy machine, so no lease expires and no waiter quits.
		longTime = 10 * time.Minute
		// outage outlasts a backoff and a request timeout, so each waiter has a failed attempt.
		outage = 2 * time.Second
	)
	group := redistest.StartGroup(t)
	replica := group.Replica.Client(t)
	locker := fair.New(group.Client(t), fair.WithPatience(longTime))
	held, err := locker.Lock(ctx, lockName, longTime)
	require.NoError(t, err)
	defer func() { _ = held.Unlock(ctx) }() // stops the watchdog if the test fails early

	var holders, finished atomic.Int32
	holders.Add(1)
	var wg sync.WaitGroup
	t.Cleanup(wg.Wait)
	for range waiters {
		wg.Go(func() {
			holdBriefly(t, locker, &holders)
			finished.Add(1)
		})
	}
	// Replication is ordered, so a replica that has the queue has the lock too.
	awaitQueueLength(t, replica, waiters)

	group.Primary.Crash()
	time.Sleep(outage)
	group.FailOver()

	extended := func() bool { return held.Extend(ctx, longTime) == nil }
	require.Eventually(t, extended, waitTimeout, pollInterval, "the holder lost the lock")
	awaitQueueLength(t, replica, waiters)

	holders.Add(-1)
	released := func() bool {
		err := held.Unlock(ctx)
		return err == nil || errors.Is(err, fair.ErrReleaseUnconfirmed)
	}
	require.Eventually(t, released, waitTimeout, pollInterval, "the release failed")
	allFinished := func() bool { return finished.Load() == waiters }
	require.Eventually(t, allFinished, waitTimeout, pollInterval, "a waiter is stuck")
}
