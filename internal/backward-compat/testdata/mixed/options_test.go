//lint:file-ignore SA1019 The deprecated import paths are under test.

package mixed

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	naivesetnx "example.com/redislock/01-naive-setnx"
	setnxpx "example.com/redislock/02-set-nx-px"
	saferelease "example.com/redislock/03-safe-release"
	watchdog "example.com/redislock/04-watchdog"
	"example.com/redislock/04-watchdog/fair"
	reentrant "example.com/redislock/05-reentrant"
	redlock "example.com/redislock/06-redlock"
	failover "example.com/redislock/07-failover-demo"
	"example.com/redislock/internal/locks"
	"example.com/redislock/internal/sim"
	"example.com/redislock/internal/sim/timeline"
	v1ch03 "example.com/released/9324c4e/03-safe-release"
	v1ch04 "example.com/released/9324c4e/04-watchdog"
	v1ch06 "example.com/released/9324c4e/06-redlock"
	v2fair "example.com/released/e31c5a0/04-watchdog/fair"
)

// A program that fills options from a config struct passes zero for every unset field, so the
// meaning of zero is part of the API. Each test also runs on released locks, to prove that it
// expects what was released.

func TestZeroBackoffIsRejected(t *testing.T) {
	forEach(t, map[string]opener{
		"01":          single(naivesetnx.New, naivesetnx.WithBackoff(0, 0)),
		"02":          single(setnxpx.New, setnxpx.WithBackoff(0, 0)),
		"03":          single(saferelease.New, saferelease.WithBackoff(0, 0)),
		"04":          single(watchdog.New, watchdog.WithBackoff(0, 0)),
		"fair":        single(fair.New, fair.WithBackoff(0, 0)),
		"05":          single(reentrant.New, reentrant.WithBackoff(0, 0)),
		"06":          quorum(redlock.New, redlock.WithBackoff(0, 0)),
		"07":          quorum(failover.New, failover.WithBackoff(0, 0)),
		"released 03": single(v1ch03.New, v1ch03.WithBackoff(0, 0)),
		"released 06": quorum(v1ch06.New, v1ch06.WithBackoff(0, 0)),
	}, func(w *sim.World, node *sim.Node, l locker) {
		_, err := l.lock(context.Background())
		require.Error(w, err)
		assert.Empty(w, node.Value(lockKey))
	})
}

func TestZeroMaxHoldMeansNoLimit(t *testing.T) {
	forEach(t, map[string]opener{
		"04":          single(watchdog.New, watchdog.WithMaxHold(0)),
		"fair":        single(fair.New, fair.WithMaxHold(0)),
		"05":          single(reentrant.New, reentrant.WithMaxHold(0)),
		"06":          quorum(redlock.New, redlock.WithMaxHold(0)),
		"07":          quorum(failover.New, failover.WithMaxHold(0)),
		"released 04": single(v1ch04.New, v1ch04.WithMaxHold(0)),
		"released 06": quorum(v1ch06.New, v1ch06.WithMaxHold(0)),
	}, requireDefaultRenewal)
}

func TestZeroRenewEveryMeansTheDefault(t *testing.T) {
	forEach(t, map[string]opener{
		"04":          single(watchdog.New, watchdog.WithRenewEvery(0)),
		"fair":        single(fair.New, fair.WithRenewEvery(0)),
		"05":          single(reentrant.New, reentrant.WithRenewEvery(0)),
		"06":          quorum(redlock.New, redlock.WithRenewEvery(0)),
		"07":          quorum(failover.New, failover.WithRenewEvery(0)),
		"released 04": single(v1ch04.New, v1ch04.WithRenewEvery(0)),
		"released 06": quorum(v1ch06.New, v1ch06.WithRenewEvery(0)),
	}, requireDefaultRenewal)
}

func TestZeroRequestTimeoutMeansTheDefault(t *testing.T) {
	forEach(t, map[string]opener{
		"04":          single(watchdog.New, watchdog.WithRequestTimeout(0)),
		"fair":        single(fair.New, fair.WithRequestTimeout(0)),
		"05":          single(reentrant.New, reentrant.WithRequestTimeout(0)),
		"06":          quorum(redlock.New, redlock.WithRequestTimeout(0)),
		"07":          quorum(failover.New, failover.WithRequestTimeout(0)),
		"released 04": single(v1ch04.New, v1ch04.WithRequestTimeout(0)),
		"released 06": quorum(v1ch06.New, v1ch06.WithRequestTimeout(0)),
	}, func(w *sim.World, node *sim.Node, l locker) {
		requireDefaultRenewal(w, node, l)

		node.Hang()
		defer node.Resume()
		start := time.Now()
		_, err := l.tryLock(context.Background())
		require.Error(w, err)
		assert.Less(w, time.Since(start), 2*time.Second, "zero must not disable the timeout")
	})
}

func TestZeroPatienceFailsAfterOneAttempt(t *testing.T) {
	forEach(t, map[string]opener{
		"03":            single(saferelease.New, saferelease.WithPatience(0)),
		"04":            single(watchdog.New, watchdog.WithPatience(0)),
		"fair":          single(fair.New, fair.WithPatience(0)),
		"05":            single(reentrant.New, reentrant.WithPatience(0)),
		"06":            quorum(redlock.New, redlock.WithPatience(0)),
		"07":            quorum(failover.New, failover.WithPatience(0)),
		"released fair": single(v2fair.New, v2fair.WithPatience(0)),
	}, func(w *sim.World, node *sim.Node, l locker) {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		lock, err := l.lock(ctx)
		require.NoError(w, err)
		require.NoError(w, lock.Unlock(ctx))

		node.Crash()
		start := time.Now()
		_, err = l.lock(ctx)
		require.Error(w, err)
		assert.Less(w, time.Since(start), 4*time.Second, "zero must not mean the default of 5 s")
	})
}

func TestEmptyHolderAddsNothingToTheToken(t *testing.T) {
	forEach(t, map[string]opener{
		"03":            single(saferelease.New, saferelease.WithHolder("")),
		"04":            single(watchdog.New, watchdog.WithHolder("")),
		"fair":          single(fair.New, fair.WithHolder("")),
		"05":            single(reentrant.New, reentrant.WithHolder("")),
		"06":            quorum(redlock.New, redlock.WithHolder("")),
		"07":            quorum(failover.New, failover.WithHolder("")),
		"released fair": single(v2fair.New, v2fair.WithHolder("")),
	}, func(w *sim.World, _ *sim.Node, l locker) {
		lock, err := l.tryLock(context.Background())
		require.NoError(w, err)
		assert.Regexp(w, "^[0-9a-f]{32}$", tokenOf(lock))
		require.NoError(w, lock.Unlock(context.Background()))
	})
}

// forEach runs a check on each locker, in virtual time on a single node.
func forEach(t *testing.T, openers map[string]opener, check func(*sim.World, *sim.Node, locker)) {
	for name, open := range openers {
		t.Run(name, func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				node := w.AddNode("Redis")
				check(w, node, open(w, w.AddClient("A", node).Redis()))
			})
		})
	}
}

// requireDefaultRenewal requires that a lock is renewed after a third of its TTL, and stays held.
func requireDefaultRenewal(w *sim.World, node *sim.Node, l locker) {
	lock, err := l.tryLock(context.Background())
	require.NoError(w, err)
	time.Sleep(ttl/3 + time.Second)
	assert.Equal(w, ttl-time.Second, node.TTL(lockKey))
	time.Sleep(10 * ttl)
	assert.NoError(w, lock.(locks.Lease).Context().Err())
	require.NoError(w, lock.Unlock(context.Background()))
}
