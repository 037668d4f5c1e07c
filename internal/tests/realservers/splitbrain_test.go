package realservers_test

import (
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	reentrant "example.com/redislock/05-reentrant/production"
	"example.com/redislock/internal/harness/redistest"
)

// Split brain. A primary that is partitioned from its replica and the Sentinels keeps serving its
// clients, so both it and the promoted replica grant the same lock.
// Covers F1 in docs/faults.md.
func TestSplitBrainGrantsTheLockTwice(t *testing.T) {
	t.Parallel()
	group := redistest.StartPartitionableGroup(t)
	minority, majority := group.Primary.Client(t), group.Client(t)
	group.PartitionPrimary()
	group.AwaitPromotion()
	a := holdLock(t, minority)
	b := holdLock(t, majority)
	require.NoError(t, a.Context().Err())
	require.NoError(t, b.Context().Err(), "there are two holders")
}

// min-replicas-to-write makes a partitioned primary reject locks after min-replicas-max-lag. A lock
// acquired before then can still have two holders.
// Covers F1 in docs/faults.md.
func TestMinReplicasOnlyShortensSplitBrain(t *testing.T) {
	redistest.NeedVersion(t, "6.2.7", "min-replicas-to-write in scripts")
	t.Parallel()
	group := redistest.StartPartitionableGroup(t)
	minority, majority := group.Primary.Client(t), group.Client(t)
	require.NoError(t, minority.ConfigSet(ctx, "min-replicas-max-lag", "5").Err())
	require.NoError(t, minority.ConfigSet(ctx, "min-replicas-to-write", "1").Err())
	group.PartitionPrimary()
	a := holdLock(t, minority)
	group.AwaitPromotion()
	b := holdLock(t, majority)
	require.NoError(t, a.Context().Err())
	require.NoError(t, b.Context().Err(), "there are two holders")

	var err error
	require.Eventually(t, func() bool {
		var lock *reentrant.Lock
		lock, err = reentrant.New(minority).TryLock(ctx, "order:2", time.Minute)
		_ = lock.Unlock(ctx)
		return err != nil && strings.Contains(err.Error(), "NOREPLICAS")
	}, 30*time.Second, 100*time.Millisecond, "the old primary should reject writes")
	require.NotErrorIs(t, err, reentrant.ErrNotAcquired)

	// The new primary was the only replica, and has none of its own.
	require.NoError(t, group.Replica.Client(t).ConfigSet(ctx, "min-replicas-to-write", "1").Err())
	timeout := reentrant.WithRequestTimeout(3 * time.Second) // TryLock retries for all of it
	_, err = reentrant.New(majority, timeout).TryLock(ctx, "order:2", time.Minute)
	require.ErrorContains(t, err, "NOREPLICAS", "the setting also blocks the new primary")
}

// holdLock allows the client time to find the new primary.
func holdLock(t *testing.T, rdb redis.UniversalClient) *reentrant.Lock {
	t.Helper()
	locker := reentrant.New(rdb, reentrant.WithRequestTimeout(waitTimeout))
	lock, err := locker.TryLock(ctx, "order:1", time.Minute)
	require.NoError(t, err)
	t.Cleanup(func() { _ = lock.Unlock(ctx) })
	return lock
}
