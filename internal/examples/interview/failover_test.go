package interview

import (
	"crypto/rand"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	saferelease "example.com/redislock/03-safe-release"
	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/harness/redistest"
)

const (
	waitFor = 30 * time.Second
	tick    = 10 * time.Millisecond
)

// A lock that has reached the replica survives a planned Sentinel failover.
func TestPlannedFailoverWhileTheLockIsHeld(t *testing.T) {
	ctx := t.Context()
	group := redistest.StartGroup(t)
	timeout := watchdog.WithRequestTimeout(10 * time.Second) // for a busy machine
	a, b := watchdog.New(group.Client(t), timeout), watchdog.New(group.Client(t), timeout)
	replica := group.Replica.Client(t)
	held, err := a.Lock(ctx, "order:1", 30*time.Second)
	require.NoError(t, err)
	require.Eventually(t, func() bool { return replica.Exists(ctx, key).Val() == 1 }, waitFor, tick)

	var sentinel *redis.SentinelClient
	for _, addr := range group.Options().SentinelAddrs {
		c := redis.NewSentinelClient(&redis.Options{Addr: addr})
		defer func() { require.NoError(t, c.Close()) }()
		// A Sentinel reverts a failover that it has not learned of within four publish periods,
		// and the test group uses short ones.
		_ = c.Process(ctx, redis.NewCmd(ctx, "SENTINEL", "DEBUG", "publish-period", 2000))
		sentinel = c
	}
	name := group.Options().MasterName
	require.Eventually(t, func() bool {
		addr, err := sentinel.GetMasterAddrByName(ctx, name).Result()
		if err == nil && strings.Join(addr, ":") == group.Replica.Addr() {
			return true
		}
		// On a loaded machine the failover can time out, so keep requesting it.
		_ = sentinel.Failover(ctx, name).Err()
		return false
	}, waitFor, 100*time.Millisecond)
	group.AwaitPromotion()

	require.NoError(t, held.Context().Err())
	_, err = b.TryLock(ctx, "order:1", 30*time.Second)
	require.ErrorIs(t, err, watchdog.ErrNotAcquired)
	require.NoError(t, held.Unlock(ctx))
}

// FAILOVER waits for a lagging replica to catch up, so the new primary has the lock.
func TestFailoverCommandWaitsForTheReplica(t *testing.T) {
	redistest.NeedVersion(t, "6.2", "FAILOVER")
	ctx := t.Context()
	primary := redistest.Start(t, "--repl-diskless-sync-delay", "0")
	link := redistest.NewLink(t, primary.Addr())
	replica := redistest.Start(t, link.ReplicaOf()...)
	oldPrimary, newPrimary := primary.Client(t), replica.Client(t)
	require.Eventually(t, func() bool {
		return oldPrimary.Set(ctx, "before", "1", 0).Err() == nil &&
			newPrimary.Exists(ctx, "before").Val() == 1
	}, waitFor, tick)

	replica.Hang()
	token := rand.Text()
	acquired, err := saferelease.Acquire(ctx, oldPrimary, key, token, ttl)
	require.NoError(t, err)
	require.True(t, acquired)
	require.NoError(t, oldPrimary.Do(ctx, "FAILOVER").Err())
	info := oldPrimary.Info(ctx, "replication").Val()
	require.Contains(t, info, "master_failover_state:waiting-for-sync")
	replica.Resume()
	require.Eventually(t, func() bool {
		role, err := newPrimary.Do(ctx, "ROLE").Slice()
		return err == nil && role[0] == "master"
	}, waitFor, tick)
	require.Equal(t, token, newPrimary.Get(ctx, key).Val())
}
