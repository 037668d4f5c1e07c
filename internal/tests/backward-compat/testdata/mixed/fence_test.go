package mixed

import (
	"context"
	"crypto/rand"
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo"
	production "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/testenv"
	v4ch07 "example.com/redislock/released/4683477/07-failover-demo"
	v4production "example.com/redislock/released/4683477/07-failover-demo/production"
	v5ch07 "example.com/redislock/released/e9d5efc/07-failover-demo"
	v5production "example.com/redislock/released/e9d5efc/07-failover-demo/production"
)

// An acquireFunc acquires lock 07 and returns the fence. It may leave the lock's key behind.
type acquireFunc func(*testing.T, []redis.UniversalClient) (fence int64, err error)

type issuer struct {
	name         string
	acquire      acquireFunc
	ignoresClock bool
}

var issuers = []issuer{
	{name: "Acquire", acquire: viaAcquire(failover.Acquire)},
	{name: v4 + " Acquire", acquire: viaAcquire(v4ch07.Acquire), ignoresClock: true},
	{name: v5 + " Acquire", acquire: viaAcquire(v5ch07.Acquire)},
	{name: "Do", acquire: viaDo(failover.Do)},
	{name: v4 + " Do", acquire: viaDo(v4ch07.Do)},
	{name: v5 + " Do", acquire: viaDo(v5ch07.Do)},
	{name: "production", acquire: viaLocker(
		quorum(production.New, production.WithRequestTimeout(testenv.NodeTimeout)))},
	{name: v4 + " production", acquire: viaLocker(
		quorum(v4production.New, v4production.WithRequestTimeout(testenv.NodeTimeout)))},
	{name: v5 + " production", acquire: viaLocker(
		quorum(v5production.New, v5production.WithRequestTimeout(testenv.NodeTimeout)))},
}

// After each kill -9, another issuer comes first, and then all take turns.
func TestFencesRiseAcrossVersionsAndCrashes(t *testing.T) {
	for name, tc := range map[string]struct {
		args      []string
		keepsData bool
	}{
		"durable":   {[]string{"--appendonly", "yes", "--appendfsync", "always"}, true},
		"data lost": {nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := redistest.Start(t, tc.args...)
			var last int64
			for _, first := range issuers {
				if first.ignoresClock && !tc.keepsData {
					continue // It would start again at 1.
				}
				server.Restart()
				rdb := server.Client(t)
				if last > 0 {
					require.Equal(t, tc.keepsData, rdb.Exists(t.Context(), fenceKey).Val() == 1)
				}
				for _, next := range issuers {
					last = requireHigherFence(t, rdb, first, last)
					last = requireHigherFence(t, rdb, next, last)
				}
			}
		})
	}
}

func requireHigherFence(t *testing.T, rdb *redis.Client, i issuer, last int64) (fence int64) {
	err := testenv.RetryTimeouts(t.Context(), testenv.NodeTimeout, func() (err error) {
		rdb.Del(t.Context(), lockKey)
		fence, err = i.acquire(t, []redis.UniversalClient{rdb})
		return err
	})
	require.NoError(t, err, i.name)
	require.Greater(t, fence, last, i.name)
	return fence
}

// grant is the underlying type of each version's Grant.
type grant = struct {
	Fence    int64
	Deadline time.Time
}

func viaAcquire[G ~grant](acquire func(context.Context, []redis.UniversalClient, string, string,
	time.Duration) (G, bool, error)) acquireFunc {
	return func(t *testing.T, nodes []redis.UniversalClient) (int64, error) {
		g, _, err := acquire(t.Context(), nodes, lockKey, rand.Text(), ttl)
		return grant(g).Fence, err
	}
}

func viaDo(do fencedDo) acquireFunc {
	return func(t *testing.T, nodes []redis.UniversalClient) (fence int64, err error) {
		err = do(t.Context(), nodes, lockName, ttl, func(_ context.Context, f int64) error {
			fence = f
			return nil
		})
		return fence, err
	}
}

func viaLocker(open opener) acquireFunc {
	return func(t *testing.T, nodes []redis.UniversalClient) (int64, error) {
		lock, err := open(t, nodes...).tryLock(t.Context())
		if err != nil {
			return 0, err
		}
		return lock.(fenced).Fence(), lock.Unlock(t.Context())
	}
}

// storageGo gives a storage.go the methods of a Guard.
type storageGo struct {
	rdb   redis.UniversalClient
	read  func(context.Context, redis.UniversalClient, string, int64) (string, error)
	write fencedWrite
}

func (s storageGo) Read(ctx context.Context, name string, fence int64) (string, error) {
	return s.read(ctx, s.rdb, name, fence)
}

func (s storageGo) Write(ctx context.Context, name, value string, fence int64) error {
	accepted, err := s.write(ctx, s.rdb, name, value, fence)
	if err == nil && !accepted {
		return production.ErrStale
	}
	return err
}

// Every pair of old and new storage.go and Guard shares one key, with fences of 16 digits.
func TestStoragesAndGuardsShareAKey(t *testing.T) {
	ctx, rdb := t.Context(), redistest.Start(t).Client(t)
	storages := map[string]guard{
		"storage.go":       storageGo{rdb, failover.Read, failover.Write},
		v4 + " storage.go": storageGo{rdb, v4ch07.Read, v4ch07.Write},
		v5 + " storage.go": storageGo{rdb, v5ch07.Read, v5ch07.Write},
		"Guard":            production.NewGuard(rdb),
		v4 + " Guard":      v4production.NewGuard(rdb),
		v5 + " Guard":      v5production.NewGuard(rdb),
	}
	requireValue := func(s guard, fence int64, want string) {
		value, err := s.Read(ctx, lockName, fence)
		require.NoError(t, err)
		require.Equal(t, want, value)
	}
	fence := int64(1 << 52)
	for nameA, a := range storages {
		for nameB, b := range storages {
			t.Log(nameA, "and", nameB)
			// They take turns with one fence, although their sequence numbers are unrelated.
			for i, writer := range []guard{a, b, a} {
				value := fmt.Sprint(fence, " write ", i)
				require.NoError(t, writer.Write(ctx, lockName, value, fence))
				requireValue(b, fence, value)
			}

			requireValue(b, fence+1, fmt.Sprint(fence, " write 2"))
			require.ErrorContains(t, a.Write(ctx, lockName, "late", fence), "stale")
			require.NoError(t, a.Write(ctx, lockName, "newest", fence+2))
			require.ErrorContains(t, b.Write(ctx, lockName, "late", fence+1), "stale")
			requireValue(b, fence+2, "newest")
			fence += 3
		}
	}
}
