// These tests check the effect of the scripts in lock.go and storage.go, in Redis's own Lua engine
// and with the documented ACL rules. TestLocksStaySafe covers the scripts that acquire and release.

package realservers_test

import (
	"context"
	"crypto/rand"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog"
	reentrant "example.com/redislock/05-reentrant"
	redlock "example.com/redislock/06-redlock"
	failover "example.com/redislock/07-failover-demo"
	"example.com/redislock/docs/production"
	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/testenv"
)

func TestSmallLocksRenew(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		chapter locks.Chapter
		renew   renewFunc[redis.UniversalClient]
	}{
		{locks.Production04, watchdog.Renew},
		{locks.Production05, reentrant.Renew},
		{locks.Production06, onOneNode(redlock.Renew)},
		{locks.Production07, onOneNode(failover.Renew)},
	} {
		t.Run(tc.chapter.Dir, func(t *testing.T) {
			admin := startWithUser(t, documentedRules(tc.chapter))
			rdb := restrictedClient(t, admin)
			if tc.chapter.IsReentrant {
				require.NoError(t, admin.HSet(ctx, lockKey, "A", "owner").Err())
			} else {
				require.NoError(t, admin.Set(ctx, lockKey, "A", 0).Err())
			}
			require.NoError(t, admin.Expire(ctx, lockKey, time.Minute).Err())

			renewed, err := tc.renew(ctx, rdb, lockKey, "B", time.Hour)
			require.NoError(t, err)
			assert.False(t, renewed, "only the holder can renew")
			assert.LessOrEqual(t, admin.PTTL(ctx, lockKey).Val(), time.Minute)

			renewed, err = tc.renew(ctx, rdb, lockKey, "A", time.Hour)
			require.NoError(t, err)
			assert.True(t, renewed)
			assert.InDelta(t, 60, admin.PTTL(ctx, lockKey).Val().Minutes(), 1)
		})
	}
}

// renewFunc is a lock.go's Renew, which takes one client or a list of them.
type renewFunc[Nodes any] func(
	ctx context.Context, nodes Nodes, key, token string, ttl time.Duration,
) (bool, error)

// onOneNode adapts a quorum lock's Renew, whose timeout a busy machine can exceed.
func onOneNode(renew renewFunc[[]redis.UniversalClient]) renewFunc[redis.UniversalClient] {
	return func(ctx context.Context, rdb redis.UniversalClient, key, token string,
		ttl time.Duration) (renewed bool, err error) {
		err = testenv.RetryTimeouts(ctx, testenv.NodeTimeout, func() (err error) {
			renewed, err = renew(ctx, []redis.UniversalClient{rdb}, key, token, ttl)
			return err
		})
		return renewed, err
	}
}

// With two nodes, the quorum must include the one whose counter is behind.
func TestSmallLockRaisesALaggingCounter(t *testing.T) {
	t.Parallel()
	rules := documentedRules(locks.Production07)
	ahead, behind := startWithUser(t, rules), startWithUser(t, rules)
	nodes := []redis.UniversalClient{restrictedClient(t, ahead), restrictedClient(t, behind)}

	const highest int64 = 1 << 52 // far ahead of the clock
	var counter string
	var grant failover.Grant
	err := testenv.RetryTimeouts(ctx, testenv.NodeTimeout, func() (err error) {
		key := "lock:" + rand.Text() // An attempt that times out can leave its key.
		counter = "fence:{" + key + "}"
		require.NoError(t, ahead.Set(ctx, counter, highest, 0).Err())
		grant, _, err = failover.Acquire(ctx, nodes, key, "A", ttl)
		return err
	})
	require.NoError(t, err)
	assert.Equal(t, highest+1, grant.Fence)
	assert.Equal(t, "4503599627370497", behind.Get(ctx, counter).Val())
}

func TestStorageRejectsAWriteAfterALaterRead(t *testing.T) {
	t.Parallel()
	admin := startWithUser(t, production.GuardRules)
	rdb := restrictedClient(t, admin)
	const fence = 1 << 52 // 16 digits, which Lua's tostring would round

	for _, amount := range []string{"101", "100"} {
		accepted, err := failover.Write(ctx, rdb, "stock", amount, fence)
		require.NoError(t, err)
		assert.True(t, accepted)
	}

	value, err := failover.Read(ctx, rdb, "stock", fence+1)
	require.NoError(t, err)
	assert.Equal(t, "100", value)

	accepted, err := failover.Write(ctx, rdb, "stock", "99", fence)
	require.NoError(t, err)
	assert.False(t, accepted)
	assert.Equal(t, "100", admin.HGet(ctx, "guard:stock", "value").Val())
}
