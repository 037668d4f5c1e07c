// Package hooks_test verifies that the locks send ordinary go-redis commands, which cluster
// routing and hooks can inspect. `.ci/run goredis` runs it on another go-redis too.
package hooks_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

const (
	prefix = "tenant:"
	// The hash tag keeps all keys of a lock in one cluster slot when a hook prefixes them.
	lockName    = "{order}:1"
	ttl         = time.Minute
	waitTimeout = 30 * time.Second
)

func TestLocksWorkWithAPlainClient(t *testing.T) {
	server := redistest.Start(t)
	testAllLocks(t, server.Client(t), func() redis.UniversalClient {
		return redis.NewClient(&redis.Options{Addr: server.Addr()})
	})
}

func TestLocksWorkWithAClusterClient(t *testing.T) {
	primary := redistest.StartCluster(t).Primary
	testAllLocks(t, primary.Client(t), func() redis.UniversalClient {
		return redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{primary.Addr()}})
	})
}

// testAllLocks uses each lock and the Guard, with and without a hook that prefixes keys.
func testAllLocks(t *testing.T, admin *redis.Client, newClient func() redis.UniversalClient) {
	t.Log("go-redis", redis.Version())
	for name, keyPrefix := range map[string]string{"plain": "", "prefix hook": prefix} {
		setUp := func(t *testing.T) fixture {
			require.NoError(t, admin.FlushAll(t.Context()).Err())
			rdb := newClient()
			t.Cleanup(func() { _ = rdb.Close() })
			if keyPrefix != "" {
				rdb.AddHook(prefixHook(t))
			}
			return fixture{rdb: rdb, admin: admin, keyPrefix: keyPrefix}
		}
		for _, ch := range locks.Production {
			t.Run(name+"/"+ch.Dir, func(t *testing.T) { setUp(t).testLock(t, ch) })
		}
		t.Run(name+"/Guard", func(t *testing.T) { setUp(t).testGuard(t) })
	}
}

type fixture struct {
	rdb       redis.UniversalClient // under test
	admin     *redis.Client         // sees the keys as they are stored
	keyPrefix string
}

func (f fixture) testLock(t *testing.T, ch locks.Chapter) {
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	key := f.keyPrefix + "lock:" + lockName
	locker := ch.New(locks.Options{RequestTimeout: 10 * time.Second}, f.rdb)

	first, err := locker.TryLock(ctx, lockName, ttl)
	require.NoError(t, err)
	require.Positive(t, f.admin.PTTL(ctx, key).Val())
	_, err = locker.TryLock(ctx, lockName, ttl)
	require.ErrorIs(t, err, ch.ErrNotAcquired)
	if lease, ok := first.(locks.Lease); ok {
		require.NoError(t, lease.Extend(ctx, 2*ttl))
		require.Greater(t, f.admin.PTTL(ctx, key).Val(), ttl)
	}

	var second locks.Lock
	var wg sync.WaitGroup
	wg.Go(func() { second, err = locker.Lock(ctx, lockName, ttl) })
	if ch.HasQueue {
		queued := func() bool { return len(f.admin.Keys(ctx, f.keyPrefix+"queue:*").Val()) == 1 }
		require.Eventually(t, queued, waitTimeout, 5*time.Millisecond)
	}
	f.requireAllKeysPrefixed(t)
	require.NoError(t, first.Unlock(ctx))
	wg.Wait()
	require.NoError(t, err)
	require.NoError(t, second.Unlock(ctx))
	require.Zero(t, f.admin.Exists(ctx, key).Val())
}

func (f fixture) testGuard(t *testing.T) {
	guard := failover.NewGuard(f.rdb)
	require.NoError(t, guard.Write(t.Context(), "stock", "100", 1))
	value, err := guard.Read(t.Context(), "stock", 2)
	require.NoError(t, err)
	require.Equal(t, "100", value)
	require.ErrorIs(t, guard.Write(t.Context(), "stock", "99", 1), failover.ErrStale)
	f.requireAllKeysPrefixed(t)
}

func (f fixture) requireAllKeysPrefixed(t *testing.T) {
	keys := f.admin.Keys(t.Context(), "*").Val()
	require.NotEmpty(t, keys)
	for _, key := range keys {
		require.Regexp(t, "^"+f.keyPrefix+"(lock|fence|queue|places|guard):", key)
	}
}

// A hook rewrites arguments in place, so a retry that reused them would get the prefix twice.
func TestRetryIsPrefixedOnce(t *testing.T) {
	for _, ch := range locks.Production {
		t.Run(ch.Dir, func(t *testing.T) {
			server := redistest.Start(t)
			proxy := redistest.NewProxy(t, server.Addr())
			proxy.LoseReply(resp.Acquires, 1)
			proxy.LoseRequest(resp.Releases, 1)
			rdb := proxy.Client(t)
			rdb.AddHook(prefixHook(t))
			fixture{rdb: rdb, admin: server.Client(t), keyPrefix: prefix}.testLock(t, ch)
			assert.Zero(t, proxy.PendingFaults(), "a fault did not fire")
		})
	}
}

// prefixHook namespaces keys, as applications that share a Redis do. It relies on the argument
// types that go-redis's own methods produce.
func prefixHook(t *testing.T) sim.HookFunc {
	return func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		if cmd.Name() != "eval" {
			return next(ctx, cmd)
		}
		args := cmd.Args()
		numKeys, ok := args[2].(int)
		assert.True(t, ok, "numkeys is a %T, not an int", args[2])
		keys := args[3 : 3+numKeys]
		for i, key := range keys {
			assert.IsType(t, "", key)
			keys[i] = fmt.Sprint(prefix, key)
		}
		return next(ctx, cmd)
	}
}
