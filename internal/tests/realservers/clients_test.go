package realservers_test

import (
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/harness/redistest"
)

// A Ring is unsafe for locks: when a server dies, go-redis remaps its keys to another server,
// where a second client acquires the lock at once. The locks refuse a Ring, so a wrapper hides it.
func TestRingGrantsTheLockTwiceAfterACrash(t *testing.T) {
	t.Parallel()
	servers := map[string]*redistest.Server{"a": redistest.Start(t), "b": redistest.Start(t)}
	ring := redis.NewRing(&redis.RingOptions{
		Addrs:              map[string]string{"a": servers["a"].Addr(), "b": servers["b"].Addr()},
		HeartbeatFrequency: 50 * time.Millisecond,
	})
	defer func() { require.NoError(t, ring.Close()) }()
	wrapped := struct{ redis.UniversalClient }{ring}
	locker := watchdog.New(wrapped, watchdog.WithRequestTimeout(5*time.Second))
	first, err := locker.TryLock(ctx, "order:1", time.Minute)
	require.NoError(t, err)
	for _, server := range servers {
		if server.Client(t).Exists(ctx, lockKey).Val() == 1 {
			server.Crash()
		}
	}
	require.Eventually(t, func() bool { return ring.Len() == 1 }, waitTimeout, pollInterval)
	second, err := locker.TryLock(ctx, "order:1", time.Minute)
	require.NoError(t, err)
	require.NoError(t, first.Context().Err(), "there are two holders")
	require.ErrorIs(t, first.Unlock(ctx), watchdog.ErrStolen)
	require.NoError(t, second.Unlock(ctx))
}

// The locks refuse auto-pipelining on a ClusterClient, but not on a Client that follows Sentinel.
func TestAutoPipelinedFailoverClientWorks(t *testing.T) {
	t.Parallel()
	pipeliner, err := redistest.StartGroup(t).Client(t).AutoPipeline()
	require.NoError(t, err)
	locker := watchdog.New(pipeliner, watchdog.WithRequestTimeout(requestTimeout))
	lock, err := locker.TryLock(ctx, "order:1", time.Minute)
	require.NoError(t, err)
	require.NoError(t, lock.Unlock(ctx))
}
