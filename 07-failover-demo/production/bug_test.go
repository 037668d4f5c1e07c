// To simulate a GC pause, advance only the servers' clocks: the keys expire while the holder and
// its watchdog do nothing. The helpers are in lock_test.go.

package failover_test

import (
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock/production"
	failover "example.com/redislock/07-failover-demo/production"
)

// The bug: A checks its lease, pauses until it has expired, and then overwrites B's update.
func TestBug_PausedHolderOverwritesNewerData(t *testing.T) {
	ctx := t.Context()
	servers, nodes := startNodes(t, 3)
	locker, err := redlock.New(nodes, redlock.WithRequestTimeout(ttl/2))
	require.NoError(t, err)
	_, storage := startRedis(t)

	lockA, err := locker.TryLock(ctx, name, ttl)
	require.NoError(t, err)
	defer lockA.Unlock(ctx)
	require.NoError(t, lockA.Context().Err(), "A checks its lease and then pauses")

	expireEverywhere(t, servers)
	lockB, err := locker.TryLock(ctx, name, ttl)
	require.NoError(t, err)
	defer lockB.Unlock(ctx)
	require.NoError(t, storage.Set(ctx, name, "from B", 0).Err())

	assert.NoError(t, storage.Set(ctx, name, "from A", 0).Err(), "A resumes and writes")
	assert.Equal(t, "from A", storage.Get(ctx, name).Val(), "B's update is lost")
}

// The fix: the same pause, but the storage has seen B's higher fencing token and rejects A's write.
func TestFix_FencingTokenRejectsStaleWrite(t *testing.T) {
	ctx := t.Context()
	servers, nodes := startNodes(t, 3)
	locker := newQuorumLocker(t, nodes)
	_, client := startRedis(t)
	storage := failover.NewGuard(client)

	lockA := mustLock(t, locker)
	require.NoError(t, lockA.Context().Err(), "A checks its lease and then pauses")

	expireEverywhere(t, servers)
	lockB := mustLock(t, locker)
	require.NoError(t, storage.Write(ctx, name, "from B", lockB.Fence()))

	assert.ErrorIs(t, storage.Write(ctx, name, "from A", lockA.Fence()), failover.ErrStale)
	value, err := storage.Read(ctx, name, lockB.Fence())
	require.NoError(t, err)
	assert.Equal(t, "from B", value)
}

func expireEverywhere(t *testing.T, servers []*miniredis.Miniredis) {
	t.Helper()
	awaitKey(t, servers)
	for _, server := range servers {
		server.FastForward(ttl)
	}
}
