package realservers_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/testenv"
)

// enableAppendOnly is step 1 of "Enabling appendonly" in docs/redis-setup.md.
func enableAppendOnly(t *testing.T, rdb *redis.Client) {
	require.NoError(t, rdb.ConfigSet(ctx, "appendonly", "yes").Err())
	require.NoError(t, rdb.ConfigSet(ctx, "appendfsync", "always").Err())
}

// appendOnlyIsReady is the check of step 2.
func appendOnlyIsReady(rdb *redis.Client) bool {
	info := rdb.Info(ctx, "persistence").Val()
	return strings.Contains(info, "aof_enabled:1") &&
		strings.Contains(info, "aof_rewrite_in_progress:0") &&
		strings.Contains(info, "aof_rewrite_scheduled:0") &&
		strings.Contains(info, "aof_last_bgrewrite_status:ok")
}

func TestEnablingAppendOnlyKeepsTheData(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	// The delay, in microseconds per key, makes the rewrite slow enough to need waiting for.
	server := redistest.Start(t, "--save", "3600 1", "--rdb-key-save-delay", "200000")
	rdb := server.Client(t)
	require.NoError(t, rdb.Set(ctx, "stock", "5", 0).Err())
	require.NoError(t, rdb.Save(ctx).Err())
	// The snapshot lacks the lock and its counter, so only the append-only file can restore them.
	locker := locks.Production07.New(locks.Options{RequestTimeout: waitTimeout}, rdb)
	held, err := locker.TryLock(ctx, "order:1", time.Hour)
	require.NoError(t, err)

	enableAppendOnly(t, rdb)
	require.Eventually(t, func() bool { return appendOnlyIsReady(rdb) }, waitTimeout, pollInterval)
	server.RestartWith("--appendonly", "yes", "--appendfsync", "always")

	assert.Equal(t, "5", rdb.Get(ctx, "stock").Val())
	assert.NoError(t, held.Unlock(ctx), "the lock was still held")
	next, err := locker.TryLock(ctx, "order:1", time.Hour)
	require.NoError(t, err)
	assert.Greater(t, locks.FenceOf(next), locks.FenceOf(held))
	assert.NoError(t, next.Unlock(ctx))
}

// After a crash, Redis is back on its configuration file, and no rewrite is pending or has failed.
func TestAppendOnlyCheckRejectsACrashDuringTheRewrite(t *testing.T) {
	t.Parallel()
	const keys = 20
	server := redistest.Start(t)
	rdb := server.Client(t)
	for key := range keys {
		require.NoError(t, rdb.Set(ctx, fmt.Sprint(key), "value", 0).Err())
	}
	require.NoError(t, rdb.Save(ctx).Err())
	require.NoError(t, rdb.ConfigSet(ctx, "rdb-key-save-delay", "1000000").Err()) // a second per key

	enableAppendOnly(t, rdb)
	require.Equal(t, "1", redistest.Info(rdb, "aof_rewrite_in_progress"))
	require.False(t, appendOnlyIsReady(rdb), "the rewrite is in progress")
	server.Restart()
	require.EqualValues(t, keys, rdb.DBSize(ctx).Val(), "Redis has loaded its snapshot")
	assert.False(t, appendOnlyIsReady(rdb), "appendonly is off again")

	if !appendOnlyIsReady(rdb) { // The page says to go back to step 1.
		enableAppendOnly(t, rdb)
		require.Eventually(t, func() bool { return appendOnlyIsReady(rdb) }, waitTimeout, pollInterval)
	}
	server.RestartWith("--appendonly", "yes", "--appendfsync", "always")
	assert.EqualValues(t, keys, rdb.DBSize(ctx).Val())
}

// This follows "Permissions" in docs/redis-setup.md. Some servers replay a script's writes as the
// user default, and drop those that it may not make.
func TestDisabledDefaultUserKeepsTheAppendOnlyData(t *testing.T) {
	redistest.NeedVersion(t, "7", "the documented ACL rules")
	t.Parallel()
	const users = "--user default off ~* +@all --user shop on >pw ~* +@all"
	server := redistest.Start(t, strings.Fields(users+" --appendonly yes --appendfsync always")...)
	rdb := redistest.NewClient(t, &redis.Options{
		Addr: server.Addr(), Username: "shop", Password: "pw",
	})
	locker := locks.Production07.New(locks.Options{RequestTimeout: waitTimeout}, rdb)
	held, err := locker.TryLock(ctx, "order:1", time.Hour) // writes the key and the counter
	require.NoError(t, err)

	server.Restart()

	assert.ErrorContains(t, server.Client(t).Get(ctx, lockKey).Err(), "NOAUTH")
	assert.NoError(t, held.Unlock(ctx), "the lock was still held")
	next, err := locker.TryLock(ctx, "order:1", time.Hour)
	require.NoError(t, err)
	assert.Greater(t, locks.FenceOf(next), locks.FenceOf(held))
	assert.NoError(t, next.Unlock(ctx))
}
