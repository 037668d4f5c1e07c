package contract

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/testenv"
)

// RunStress runs the stress cases of a lock that renews its lease, at the size that
// $REDISLOCK_LONG selects (see [testenv.LongRunSize]). [RunRenewal] includes them, but a chapter's
// tests normally run without that variable, at the smallest size.
func RunStress(t *testing.T, ch locks.Chapter) {
	t.Helper()
	testenv.SkipUnlessLong(t)
	runInProcess(t, ch, stressCases)
}

// stressCases send too many commands for the simulator, so a go-redis hook replies instead.
var stressCases = []testCase{
	{
		name: "C1_outage_causes_no_retry_storm",
		description: "Many waiters and leases send a failing Redis no more commands than a " +
			"healthy one, and every lease survives a ten-second outage.",
		run: func(t *fixture) {
			healthy := measureLoad(t, noOutage)
			for _, reply := range []sim.ErrorReply{replyLoading, replyReadOnly} {
				failing := measureLoad(t, reply)
				jitter := healthy.after4s / 10
				assert.LessOrEqual(t, failing.after4s, healthy.after4s+jitter, reply)
				assert.LessOrEqual(t, failing.after10s, healthy.after10s, reply)
			}
		},
	},
	{
		name: "W3_grant_at_the_deadline",
		description: "If a grant arrives right at the deadline, the timer can fire while the " +
			"Lock is still being built. That must not panic, deadlock or race.",
		only: wallClock,
		run: func(t *fixture) {
			const workers = 4
			attempts := max(scaled(200, 100), testenv.LongRunSize(10_000))
			var wg sync.WaitGroup
			for range workers {
				wg.Go(func() { acquireAtDeadline(t, attempts/workers) })
			}
			wg.Wait()
		},
	},
}

// load counts the commands sent since the start of an outage. Waiters start giving up after five
// seconds, so the first figure shows the peak rate.
type load struct{ after4s, after10s int64 }

// measureLoad runs many holders and waiters while Redis returns outage for ten seconds.
func measureLoad(t *fixture, outage sim.ErrorReply) load {
	fake := &fakeRedis{chapter: t.Chapter}
	rdb := fake.newClient()
	defer rdb.Close()
	locker := t.newLocker(rdb, locks.Options{})

	var waiters sync.WaitGroup
	defer waiters.Wait()
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()

	clients := max(100, testenv.LongRunSize(1000))
	var leases []locks.Lease
	for i := range clients {
		lock, err := locker.TryLock(ctx, fmt.Sprint("lease:", i), ttl)
		require.NoError(t, err)
		leases = append(leases, lock.(locks.Lease))
		waiters.Go(func() { _, _ = locker.Lock(waiting, key, ttl) })
		t.advance(ttl / 3 / time.Duration(clients)) // spreads the renewals evenly
	}

	var result load
	fake.commands.Store(0)
	fake.outage.Store(outage)
	t.advance(4 * time.Second)
	result.after4s = fake.commands.Load()
	t.advance(6 * time.Second)
	result.after10s = fake.commands.Load()
	fake.outage.Store(noOutage)

	t.advance(ttl)
	for _, lease := range leases {
		assert.NoError(t, context.Cause(lease.Context()))
		assert.NoError(t, lease.Unlock(ctx))
	}
	return result
}

// acquireAtDeadline steers the acquire latency towards the lease's deadline: up after each
// success, down after each failure. A 3 ms TTL minus the drift margin leaves a lease of 970 µs.
func acquireAtDeadline(t *fixture, attempts int) {
	fake := &fakeRedis{chapter: t.Chapter}
	fake.acquireNanos.Store((900 * time.Microsecond).Nanoseconds())
	rdb := fake.newClient()
	defer rdb.Close()
	locker := t.newLocker(rdb, locks.Options{
		RenewEvery:     5 * time.Microsecond,
		RequestTimeout: 960 * time.Microsecond,
	})
	for range attempts {
		lock, err := locker.TryLock(ctx, otherKey, 3*time.Millisecond)
		if err != nil {
			assert.Nil(t, lock)
			fake.acquireNanos.Add(-150)
			continue
		}
		fake.acquireNanos.Add(50)
		_ = lock.Unlock(ctx) // the lease may already be over
		assert.Error(t, lock.(locks.Lease).Context().Err())
	}
}
