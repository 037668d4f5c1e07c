package recovery_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/testenv"
)

// The replica is promoted, and the DNS name follows. Open connections stay on the old primary.
// Covers C2 in docs/faults.md.
func TestPlannedFailoverLosesNoLock(t *testing.T) {
	redistest.NeedVersion(t, "6.2", "FAILOVER")
	forEachChapter(t, chapters(), persistent, func(t *testing.T, f fixture) {
		var replicas []*redistest.Server
		for _, server := range f.servers {
			replicas = append(replicas, server.StartReplica())
		}
		f.requireNoLockLost(t, func() {
			for i, server := range f.servers {
				server.FailOverTo(replicas[i])
				time.Sleep(200 * time.Millisecond) // the DNS update
				f.proxies[i].Move(replicas[i].Addr())
			}
		})
		awaitNoLocks(t, replicas)
	})
}

// Each server in turn restarts with its data.
// Covers C1, C3 in docs/faults.md.
func TestRestartWithDataLosesNoLock(t *testing.T) {
	forEachChapter(t, chapters(), persistent, func(t *testing.T, f fixture) {
		f.requireNoLockLost(t, func() {
			for _, server := range f.servers {
				restart(server)
			}
		})
		awaitNoLocks(t, f.servers)
	})
}

// A Redis that restarts empty violates mutual exclusion: the waiters acquire at once, and the
// holders find out only at their next renewal.
func TestRestartWithoutDataLosesEveryLock(t *testing.T) {
	singleNodeLeases := slices.DeleteFunc(chapters(), func(ch locks.Chapter) bool {
		return ch.ErrLockLost == nil || ch.Nodes > 1
	})
	forEachChapter(t, singleNodeLeases, inMemory, func(t *testing.T, f fixture) {
		names := lockNames("order:", fewHolders)
		notified := make([]time.Time, len(names))
		var holders sync.WaitGroup
		for i, lock := range f.acquireAll(t, names, ttl) {
			holders.Go(func() {
				ctx := lock.(locks.Lease).Context()
				select {
				case <-ctx.Done():
				case <-time.After(waitTimeout):
				}
				notified[i] = time.Now()
				assert.ErrorIs(t, context.Cause(ctx), f.chapter.ErrLockLost)
				assert.ErrorContains(t, context.Cause(ctx), "lock lost: lock not held",
					"a renewal must report the loss, and not the deadline")
			})
		}
		wait := f.startWaiters(t, names, unlockOnce)
		restart(f.servers[0])
		restarted := slices.Repeat([]time.Time{time.Now()}, len(names))
		acquired := wait()
		holders.Wait()

		for i := range names {
			early := restarted[i].Sub(acquired[i])
			require.Less(t, early, time.Second, "acquired before the restart")
		}
		t.Log("from the restart to the next holder:", summarize(restarted, acquired))
		t.Log("from the restart until the old holder is notified:", summarize(restarted, notified))
		t.Log("two holders for:", summarize(acquired, notified))
	})
}

// requireNoLockLost runs an outage while many locks each have a holder and a waiter. No lease may
// be lost, every waiter must acquire, and every lock must be released.
func (f fixture) requireNoLockLost(t *testing.T, outage func()) {
	names := lockNames("order:", fewHolders)
	if testenv.Long() {
		names = lockNames("order:", manyHolders)
	}

	// On a busy machine the outage can outlast Unlock, which then reports an unknown outcome.
	unlock := func(lock locks.Lock) error {
		return testenv.RetryTimeouts(t.Context(), testenv.UnlockTimeout, func() error {
			err := unlockOnce(lock)
			if errors.Is(err, f.chapter.ErrReleaseUnconfirmed) {
				return nil // the outage has swallowed the reply
			}
			return err
		})
	}

	// One more holder renews often enough to meet the outage, and keeps its lock throughout.
	opts := locks.Options{RequestTimeout: time.Second, RenewEvery: 50 * time.Millisecond}
	renewing, err := f.chapter.New(opts, f.clients...).Lock(t.Context(), "renewing", endlessTTL)
	require.NoError(t, err)

	held := f.acquireAll(t, names, endlessTTL)
	wait := f.startWaiters(t, names, unlock)
	released := make([]time.Time, len(held))
	var holders sync.WaitGroup
	for i, lock := range held {
		holders.Go(func() {
			// Holders finish before, during and after the outage.
			time.Sleep(longestWork * time.Duration(i) / time.Duration(len(held)))
			released[i] = time.Now()
			assert.NoError(t, unlock(lock))
		})
	}
	start := time.Now()
	outage()
	t.Log("the outage lasted", time.Since(start))
	holders.Wait()
	acquired := wait()
	t.Log("from Unlock to the next holder:", summarize(released, acquired))

	if lease, ok := renewing.(locks.Lease); ok {
		awaitRenewal(t, lease)
	}
	assert.NoError(t, unlock(renewing))
}

func awaitRenewal(t *testing.T, lease locks.Lease) {
	require.NoError(t, context.Cause(lease.Context()))
	deadline := lease.Until()
	renewed := func() bool { return lease.Until().After(deadline) }
	require.Eventually(t, renewed, waitTimeout, pollInterval, "the renewals have stopped")
}

func restart(server *redistest.Server) {
	server.Crash()
	time.Sleep(downtime)
	server.Restart()
}

// awaitNoLocks polls, because Redlock's Unlock does not wait for the nodes outside its quorum.
func awaitNoLocks(t *testing.T, servers []*redistest.Server) {
	for _, server := range servers {
		admin := server.Client(t)
		empty := func() bool { return len(admin.Keys(t.Context(), "lock:*").Val()) == 0 }
		require.Eventually(t, empty, waitTimeout, pollInterval, "a key was left behind")
	}
}
