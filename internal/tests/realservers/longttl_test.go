// Redis 7.2.4 passes the Lua number 100000000 to a command as 1e+8, which is not a valid TTL
// (redis#13113). Chapter 05's scripts compare TTLs as numbers, but must give Redis strings.

package realservers_test

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	reentrant "example.com/redislock/05-reentrant"
	production "example.com/redislock/05-reentrant/production"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/sim"
)

const longTTL = 100_000 * time.Second

func TestSmallReentrantLockAcceptsALongTTL(t *testing.T) {
	t.Parallel()
	runPlainAndStrict(t, func(t *testing.T, rdb *redis.Client) {
		_, acquired, err := reentrant.Acquire(ctx, rdb, lockKey, "owner", "A", longTTL)
		require.NoError(t, err)
		assert.True(t, acquired)
		assertTTL(t, rdb, longTTL)

		renewed, err := reentrant.Renew(ctx, rdb, lockKey, "A", 2*longTTL)
		require.NoError(t, err)
		assert.True(t, renewed)
		assertTTL(t, rdb, 2*longTTL)
	})
}

func TestProductionReentrantLockAcceptsALongTTL(t *testing.T) {
	t.Parallel()
	runPlainAndStrict(t, func(t *testing.T, rdb *redis.Client) {
		locker := production.New(rdb, production.WithRequestTimeout(waitTimeout))
		ctx := production.WithOwner(ctx)

		outer, err := locker.TryLock(ctx, "order:1", longTTL)
		require.NoError(t, err)
		assertTTL(t, rdb, longTTL)
		require.NoError(t, outer.Extend(ctx, 2*longTTL))
		assertTTL(t, rdb, 2*longTTL)

		inner, err := locker.TryLock(ctx, "order:1", 3*longTTL)
		require.NoError(t, err)
		assertTTL(t, rdb, 3*longTTL)
		require.NoError(t, inner.Extend(ctx, 4*longTTL))
		assertTTL(t, rdb, 4*longTTL)

		require.NoError(t, inner.Unlock(ctx))
		assertTTL(t, rdb, 4*longTTL)
		assert.NoError(t, outer.Unlock(ctx))
	})
}

// rejectNumbers goes before a script, and makes it fail if it passes a number to a command.
const rejectNumbers = `
local function call(...)
  for _, arg in ipairs({...}) do
    assert(type(arg) == 'string', 'a command got the number ' .. arg)
  end
  return redis.call(...)
end
local redis = {call = call, error_reply = redis.error_reply}
`

// runPlainAndStrict runs test twice. The strict run finds the bug on any version
// of Redis, and also where the number is a PTTL, which is round for only a millisecond.
func runPlainAndStrict(t *testing.T, test func(*testing.T, *redis.Client)) {
	t.Run("plain", func(t *testing.T) {
		test(t, redistest.Start(t).Client(t))
	})
	t.Run("strict", func(t *testing.T) {
		rdb := redistest.Start(t).Client(t)
		rdb.AddHook(sim.HookFunc(prependRejectNumbers))
		test(t, rdb)
	})
}

func prependRejectNumbers(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
	if args := cmd.Args(); cmd.Name() == "eval" {
		args[1] = rejectNumbers + args[1].(string)
	}
	return next(ctx, cmd)
}

func assertTTL(t *testing.T, rdb *redis.Client, want time.Duration) {
	t.Helper()
	assert.InDelta(t, want.Minutes(), rdb.PTTL(ctx, lockKey).Val().Minutes(), 1)
}
