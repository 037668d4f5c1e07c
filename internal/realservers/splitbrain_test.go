package realservers_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	reentrant "example.com/redislock/05-reentrant/production"
	"example.com/redislock/internal/redistest"
)

// Split brain. A primary that is partitioned from its replica and the Sentinels keeps serving its
// clients, so both it and the promoted replica grant the same lock.
// Covers F1 in docs/faults.md.
func TestSplitBrainGrantsTheLockTwice(t *testing.T) {
	t.Parallel()
	group := redistest.StartPartitionableGroup(t)
	minority, majority := reentrant.New(group.Primary.Client(t)), reentrant.New(group.Client(t))
	group.PartitionPrimary()
	group.AwaitPromotion()
	a := acquireEventually(t, minority, "order:1")
	b := acquireEventually(t, majority, "order:1")
	require.NoError(t, a.Context().Err())
	require.NoError(t, b.Context().Err(), "there are two holders")
}

// min-replicas-to-write makes a partitioned primary reject locks after min-replicas-max-lag. A lock
// acquired before then can still have two holders.
// Covers F1 in docs/faults.md.
func TestMinReplicasOnlyShortensSplitBrain(t *testing.T) {
	t.Parallel()
	group := redistest.StartPartitionableGroup(t)
	oldPrimary := group.Primary.Client(t)
	require.NoError(t, oldPrimary.ConfigSet(ctx, "min-replicas-max-lag", "5").Err())
	require.NoError(t, oldPrimary.ConfigSet(ctx, "min-replicas-to-write", "1").Err())
	minority, majority := reentrant.New(oldPrimary), reentrant.New(group.Client(t))
	group.PartitionPrimary()
	a := acquireEventually(t, minority, "order:1")
	group.AwaitPromotion()
	b := acquireEventually(t, majority, "order:1")
	require.NoError(t, a.Context().Err())
	require.NoError(t, b.Context().Err(), "there are two holders")

	var err error
	require.Eventually(t, func() bool {
		var lock *reentrant.Lock
		lock, err = minority.TryLock(ctx, "order:2", time.Minute)
		_ = lock.Unlock(ctx)
		return err != nil && strings.Contains(err.Error(), "NOREPLICAS")
	}, 30*time.Second, 100*time.Millisecond, "the old primary should reject writes")
	require.NotErrorIs(t, err, reentrant.ErrNotAcquired)

	// The new primary was the only replica, and has none of its own.
	require.NoError(t, group.Replica.Client(t).ConfigSet(ctx, "min-replicas-to-write", "1").Err())
	_, err = majority.TryLock(ctx, "order:2", time.Minute)
	require.ErrorContains(t, err, "NOREPLICAS", "the setting also blocks the new primary")
}

// acquireEventually retries, because the client may not have found the new primary yet.
func acquireEventually(t *testing.T, locker *reentrant.Locker, key string) *reentrant.Lock {
	t.Helper()
	var lock *reentrant.Lock
	require.Eventually(t, func() bool {
		var err error
		lock, err = locker.TryLock(ctx, key, time.Minute)
		return err == nil
	}, 30*time.Second, 10*time.Millisecond)
	t.Cleanup(func() { _ = lock.Unlock(ctx) })
	return lock
}
