package safety_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
)

// outage is how long a restart or a slot migration lasts at least.
const outage = 500 * time.Millisecond

func plannedFailover(t *testing.T, topo *topology, all workloads) {
	require.Equal(t, "slave", redistest.Info(topo.replica.Client(t), "role"))
	topo.failOver(all)
	requireNewPrimaryInUse(t, topo, all)
}

func requireNewPrimaryInUse(t *testing.T, topo *topology, all workloads) {
	promoted := topo.replica.Client(t)
	require.Equal(t, "master", redistest.Info(promoted, "role"))

	require.NoError(t, promoted.ConfigResetStat(t.Context()).Err())
	all.awaitProgress(2)
	require.NotEmpty(t, redistest.Info(promoted, "cmdstat_eval"), "the new primary ran no script")
}

// restartAll kills all primaries at once, and restarts them with their data.
func restartAll(t *testing.T, topo *topology, _ workloads) {
	restartServers(t, topo.primaries, func() { time.Sleep(outage) })
}

// restartOneByOne restarts one node at a time, and requires progress while that node is down.
func restartOneByOne(t *testing.T, topo *topology, all workloads) {
	for i := range topo.primaries {
		restartServers(t, topo.primaries[i:i+1], func() { all.awaitProgress(2) })
		all.awaitProgress(1)
	}
}

func restartServers(t *testing.T, servers []*redistest.Server, whileDown func()) {
	var runIDs []string
	for _, s := range servers {
		runIDs = append(runIDs, redistest.Info(s.Client(t), "run_id"))
		s.Crash()
	}
	whileDown()
	for i, s := range servers {
		s.Restart()
		require.NotEqual(t, runIDs[i], redistest.Info(s.Client(t), "run_id"), "no restart")
	}
}

func migrateSlots(t *testing.T, topo *topology, all workloads) {
	for _, w := range all {
		topo.cluster.BeginMigration(w.key())
	}
	source := topo.cluster.Primary.Client(t)
	redirected := func() bool { return redistest.Info(source, "errorstat_ASK") != "" }
	require.Eventually(t, redirected, waitTimeout, pollInterval, "no client was redirected")
	all.each((*workload).awaitNesting)
	time.Sleep(outage)
	for _, w := range all {
		require.Positive(t, topo.cluster.FinishMigration(w.key()), "%s: no key moved", w.name)
	}
}

// stopMajority kills two of three nodes. Even if the third has the key, the result of an acquire is
// an outage: a job that took it for contention would skip its run silently.
func stopMajority(t *testing.T, topo *topology, all workloads) {
	restartServers(t, topo.primaries[1:], func() {
		all.each(func(w *workload) {
			for _, c := range w.clients {
				_, err := c.locker.TryLock(t.Context(), w.longHeld.Key(), ttl)
				assert.Error(t, err, w.name)
				assert.NotErrorIs(t, err, w.chapter.ErrNotAcquired, w.name)
			}
		})
	})
}

// stallServers pauses the primaries for several seconds, while each production lock acquires a free
// lock. Redis executes the attempts that have timed out, and their keys must not block the next.
func stallServers(t *testing.T, topo *topology, all workloads) {
	const stall = 4500 * time.Millisecond
	var acquires []func()
	for _, w := range all {
		if w.chapter.IsSmall {
			continue // It has no rollback.
		}
		spec := w.spec(recommended, workerUser)
		locker := topo.newLocker(t, spec, locks.Options{Patience: waitTimeout})
		do := func() error {
			ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
			defer cancel()
			noWork := func(context.Context) error { return nil }
			return locker.Do(ctx, w.name+":free", endlessTTL, noWork)
		}
		require.NoError(t, do(), w.name) // opens the connections
		acquires = append(acquires, func() {
			start := time.Now()
			assert.NoError(t, do(), "%s: acquire during the stall", w.name)
			assert.Greater(t, time.Since(start), stall/2, "%s: Redis did not stall", w.name)
		})
	}

	for _, s := range topo.primaries {
		s.Hang()
	}
	var wg sync.WaitGroup
	for _, acquire := range acquires {
		wg.Go(acquire)
	}
	time.Sleep(stall)
	for _, s := range topo.primaries {
		s.Resume()
	}
	wg.Wait()
}

// rotatePassword changes the quiet holders' password. Their open connections stay logged in, but
// they cannot open another.
func rotatePassword(t *testing.T, topo *topology, all workloads) {
	for _, s := range topo.primaries {
		admin := s.Client(t)
		require.NoError(t, admin.ACLSetUser(t.Context(), holderUser, "resetpass", ">new").Err())
		err := admin.Do(t.Context(), "AUTH", holderUser, password).Err()
		require.True(t, redis.IsAuthError(err), "logging in with the old password: %v", err)
	}
	all.outliveLeases()
}
