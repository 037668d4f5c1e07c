// While a slot migrates, a cluster refuses a script's commands on a missing key, even one that the
// script has just deleted. Redis does not undo the script's earlier writes.

package realservers_test

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	reentrant "example.com/redislock/05-reentrant/production"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

func TestNestedReleaseDuringAMigration(t *testing.T) {
	t.Parallel()
	f := holdDuringMigration(t)
	inner, err := f.locker.TryLock(f.ownerCtx, "order:1", time.Hour)
	require.NoError(t, err)

	assert.NoError(t, inner.Unlock(ctx))

	assert.InDelta(t, 60, f.source.PTTL(ctx, lockKey).Val().Minutes(), 1)
	f.assertOnlyOuterHoldRemains(t)
}

func TestNestedReleaseDuringAMigrationWithoutATTL(t *testing.T) {
	t.Parallel()
	f := holdDuringMigration(t)
	inner, err := f.locker.TryLock(f.ownerCtx, "order:1", time.Hour)
	require.NoError(t, err)
	require.NoError(t, f.source.Persist(ctx, lockKey).Err())

	assert.NoError(t, inner.Unlock(ctx))

	assert.EqualValues(t, -1, f.source.PTTL(ctx, lockKey).Val())
	f.assertOnlyOuterHoldRemains(t)
}

// The caller cancels a nested acquire that Redis has executed. No caller sees the rollback's error.
func TestNestedRollbackDuringAMigration(t *testing.T) {
	t.Parallel()
	f := holdDuringMigration(t)
	nestedCtx, cancel := context.WithCancel(f.ownerCtx)
	defer cancel()
	rolledBack := make(chan error, 1)
	cancelAfterAcquire := func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		err := next(ctx, cmd)
		switch args := sim.Args(cmd); {
		case resp.Acquires(args):
			assert.NoError(t, err)
			cancel()
			return context.Canceled
		case resp.Releases(args):
			rolledBack <- err
		}
		return err
	}
	rdb := f.cluster.Client(t)
	rdb.AddHook(sim.HookFunc(cancelAfterAcquire))

	_, err := newReentrant(rdb).TryLock(nestedCtx, "order:1", time.Hour)
	require.ErrorIs(t, err, context.Canceled)

	select {
	case err := <-rolledBack:
		assert.NoError(t, err)
	case <-time.After(waitTimeout):
		require.Fail(t, "no rollback was sent")
	}
	assert.InDelta(t, 60, f.source.PTTL(ctx, lockKey).Val().Minutes(), 1)
	f.assertOnlyOuterHoldRemains(t)
}

// migratingHold is an outer hold of production lock 05. Its slot has begun to migrate, and its key
// is still on the source.
type migratingHold struct {
	cluster  *redistest.Cluster
	source   *redis.Client
	locker   *reentrant.Locker
	ownerCtx context.Context
	outer    *reentrant.Lock
	value    string // of the key, with only the outer hold
}

func holdDuringMigration(t *testing.T) migratingHold {
	cluster := redistest.StartCluster(t)
	source := cluster.Primary.Client(t)
	locker := newReentrant(cluster.Client(t))
	ownerCtx := reentrant.WithOwner(ctx)
	outer, err := locker.TryLock(ownerCtx, "order:1", time.Hour)
	require.NoError(t, err)
	t.Cleanup(func() { _ = outer.Unlock(ctx) })
	cluster.BeginMigration(lockKey)
	return migratingHold{cluster, source, locker, ownerCtx, outer, source.Get(ctx, lockKey).Val()}
}

func (f migratingHold) assertOnlyOuterHoldRemains(t *testing.T) {
	t.Helper()
	assert.Equal(t, f.value, f.source.Get(ctx, lockKey).Val())
	rival, err := f.locker.TryLock(ctx, "order:1", ttl)
	if !assert.ErrorIs(t, err, reentrant.ErrNotAcquired, "mutual exclusion was violated") {
		_ = rival.Unlock(ctx)
	}
	assert.NoError(t, f.outer.Unlock(ctx))
}

func newReentrant(rdb redis.UniversalClient) *reentrant.Locker {
	return reentrant.New(rdb, reentrant.WithRequestTimeout(requestTimeout))
}
