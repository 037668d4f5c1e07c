package realservers_test

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/harness/redistest"
)

const callTimeout = 50 * time.Millisecond

// With a hung server and default client options, every call returns soon after its context is done.
// Acquires that were in flight are rolled back when the server resumes.
// Covers A3 in docs/faults.md.
func TestCallsReturnWhenRedisHangs(t *testing.T) {
	t.Run("deadline", func(t *testing.T) {
		testHungServer(t, context.DeadlineExceeded, func() context.Context {
			ctx, cancel := context.WithTimeout(ctx, callTimeout)
			t.Cleanup(cancel)
			return ctx
		})
	})
	t.Run("cancel", func(t *testing.T) {
		testHungServer(t, context.Canceled, func() context.Context {
			ctx, cancel := context.WithCancel(ctx)
			time.AfterFunc(callTimeout, cancel)
			return ctx
		})
	})
}

func testHungServer(t *testing.T, wantErr error, newContext func() context.Context) {
	server := redistest.Start(t)
	admin := server.Client(t)
	locker := watchdog.New(server.Client(t), watchdog.WithRequestTimeout(requestTimeout))
	released, err := locker.TryLock(ctx, "released", ttl)
	require.NoError(t, err)
	kept, err := locker.TryLock(ctx, "kept", ttl)
	require.NoError(t, err)

	server.Hang()
	for name, call := range map[string]func(context.Context) error{
		"TryLock": func(ctx context.Context) error {
			_, err := locker.TryLock(ctx, "tried", ttl)
			return err
		},
		"Lock": func(ctx context.Context) error {
			_, err := locker.Lock(ctx, "awaited", ttl)
			return err
		},
		"Extend": func(ctx context.Context) error { return kept.Extend(ctx, time.Minute) },
		"Unlock": released.Unlock,
	} {
		start := time.Now()
		require.ErrorIs(t, call(newContext()), wantErr, name)
		require.Less(t, time.Since(start), callTimeout+gracePeriod+slack, name)
	}

	server.Resume()
	require.Eventually(t, func() bool {
		return admin.Exists(ctx, "lock:released", "lock:tried", "lock:awaited").Val() == 0
	}, 10*time.Second, pollInterval)
	require.NoError(t, released.Unlock(ctx), "the abandoned Unlock succeeded")
	require.NoError(t, kept.Context().Err())
	deadline := kept.Until() // before PTTL, because the abandoned Extend may still raise both
	remaining := admin.PTTL(ctx, "lock:kept").Val()
	require.Greater(t, remaining, time.Until(deadline))
	require.LessOrEqual(t, remaining, time.Minute)
	require.NoError(t, kept.Unlock(ctx))
}

// A call returns on time even if the cluster hangs before the client has its slot map. go-redis
// fetches that map without the caller's context.
// Covers A3 in docs/faults.md.
func TestCallsReturnWhenAClusterHangs(t *testing.T) {
	hung, err := net.Listen("tcp", "127.0.0.1:0") // accepts connections and never replies
	require.NoError(t, err)
	rdb := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{hung.Addr().String()}})
	defer func() {
		require.NoError(t, rdb.Close())
		_ = hung.Close()
	}()
	short, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	start := time.Now()
	_, err = watchdog.New(rdb).TryLock(short, "order:1", ttl)
	require.ErrorIs(t, err, context.DeadlineExceeded)
	require.Less(t, time.Since(start), callTimeout+gracePeriod+slack)
}
