// While a slot migrates, a cluster refuses a script's commands on a missing key. Redis deletes a
// queue together with its last entry, so a script that empties the queue cannot use it again.

package fair_test

import (
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/harness/redistest"
)

func TestLockWaitsBehindExpiredWaitersDuringAMigration(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t)
	locker := fair.New(cluster.Client(t), fair.WithRequestTimeout(slack))
	source := cluster.Primary.Client(t)
	held := mustLock(t, locker)
	addEntry(t, source, "a:1", expiredEntry)
	addEntry(t, source, "a:2", expiredEntry)
	cluster.BeginMigration(lockKey)

	waiter := startWaiter(t, locker)

	queued := func() bool {
		last := source.ZRange(ctx, queueKey, -1, -1).Val()
		return len(last) == 1 && last[0] != "a:2"
	}
	require.Eventually(t, queued, waitTimeout, pollInterval, "the waiter has not joined the queue")
	require.Empty(t, waiter, "the waiter has returned while the lock is held")
	require.NoError(t, held.Unlock(ctx))
	<-waiter
}

func TestUnlockMeetsAnExpiredWaiterDuringAMigration(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t)
	locker := fair.New(cluster.Client(t), fair.WithRequestTimeout(slack))
	source := cluster.Primary.Client(t)
	held := mustLock(t, locker)
	addEntry(t, source, "a:1", expiredEntry)
	cluster.BeginMigration(lockKey)

	assert.NoError(t, held.Unlock(ctx))
	assert.NotContains(t, source.Keys(ctx, "*").Val(), lockKey)
}

// A late duplicate of the holder's earlier attempt has queued it again. Unlock removes that entry.
func TestUnlockEmptiesTheQueueDuringAMigration(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t)
	locker := fair.New(cluster.Client(t), fair.WithRequestTimeout(slack))
	source := cluster.Primary.Client(t)
	first := mustLock(t, locker)
	acquired := make(chan *fair.Lock, 1)
	go func() {
		lock, _ := locker.Lock(t.Context(), lockName, ttl)
		acquired <- lock
	}()
	awaitQueueLength(t, source, 1)
	id := source.ZRange(ctx, queueKey, 0, 0).Val()[0]
	entry := source.HGet(ctx, entriesKey, id).Val()
	require.NoError(t, first.Unlock(ctx))
	held := <-acquired
	require.NotNil(t, held)
	addEntry(t, source, id, entry)
	cluster.BeginMigration(lockKey)

	assert.NoError(t, held.Unlock(ctx))
	assert.Empty(t, source.Keys(ctx, "*").Val())
}

// expiredEntry is what a crashed waiter leaves: an expiry in 1970, a reservation and a TTL.
const expiredEntry = "1 reservation 30000"

// addEntry appends a waiter to the queue. The queue's keys outlive the entry, as they do when a
// later waiter has given up.
func addEntry(t *testing.T, admin *redis.Client, id, entry string) {
	t.Helper()
	last := redis.Z{Score: float64(admin.ZCard(ctx, queueKey).Val() + 1), Member: id}
	require.NoError(t, admin.ZAdd(ctx, queueKey, last).Err())
	require.NoError(t, admin.HSet(ctx, entriesKey, id, entry).Err())
	require.NoError(t, admin.Expire(ctx, queueKey, time.Hour).Err())
	require.NoError(t, admin.Expire(ctx, entriesKey, time.Hour).Err())
}
