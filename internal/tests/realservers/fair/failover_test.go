package fair_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/testenv"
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
	rdb := group.Client(t)
	locker := fair.New(rdb, fair.WithPatience(longTime))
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

	// go-redis repeats its last dial error for up to a second.
	reconnected := func() bool { return rdb.Ping(ctx).Err() == nil }
	require.Eventually(t, reconnected, waitTimeout, pollInterval)
	extend := func() error {
		err := held.Extend(ctx, longTime)
		require.NotErrorIs(t, err, fair.ErrNotHeld) // A loss is final, however slow.
		return err
	}
	require.NoError(t, testenv.RetryTimeouts(ctx, testenv.RequestTimeout, extend))
	awaitQueueLength(t, replica, waiters)

	holders.Add(-1)
	require.NoError(t, unlockUnderLoad(t.Context(), held))
	allFinished := func() bool { return finished.Load() == waiters }
	require.Eventually(t, allFinished, waitTimeout, pollInterval, "a waiter is stuck")
}
