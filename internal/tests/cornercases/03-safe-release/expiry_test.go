package saferelease_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	saferelease "example.com/redislock/03-safe-release/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// Redis gets the TTL in whole milliseconds. If the client counted the fraction too, a lost reply
// within it would turn an expiry into a successful Unlock.
func TestExpiryIgnoresSubMillisecondTTL(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		a := w.AddClient("A", node)
		lock, err := saferelease.New(a.Redis()).TryLock(ctx, "order:1", 1900*time.Microsecond)
		require.NoError(w, err)
		w.AdvanceTo(1500 * time.Microsecond)
		require.Empty(w, node.Value("lock:order:1"))
		a.LoseReply(resp.Releases, 1)
		require.ErrorIs(w, lock.Unlock(ctx), saferelease.ErrExpired)
	})
}

// The TTL counts from the first request, which created the key, and not from the reply to the
// retry.
func TestExpiryCountsFromFirstRequest(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		a := w.AddClient("A", node)
		a.LoseReply(resp.Acquires, 1)
		a.Redis().AddHook(sim.DelayReplies(resp.Any, 100*time.Millisecond))
		lock, err := saferelease.New(a.Redis()).TryLock(ctx, "order:1", ttl)
		require.NoError(w, err)
		require.InDelta(w, 200*time.Millisecond, w.Now(), float64(10*time.Millisecond))
		w.AdvanceTo(ttl + time.Millisecond)
		require.Empty(w, node.Value("lock:order:1"))
		a.LoseReply(resp.Releases, 1)
		require.ErrorIs(w, lock.Unlock(ctx), saferelease.ErrExpired)
	})
}

// A timeout that starts before Do stops the work within the TTL. One that starts inside the
// function may not: here the reply to the acquire takes four seconds of the TTL.
func TestWorkTimeoutMustStartBeforeDo(t *testing.T) {
	const bound = ttl - time.Second
	for name, tt := range map[string]struct {
		before, inside time.Duration // the timeouts that start before Do and in its function
		want           error
	}{
		"before": {before: bound, inside: time.Hour},
		"inside": {before: time.Hour, inside: bound, want: saferelease.ErrNotHeld},
	} {
		t.Run(name, func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				a := w.AddClient("A", w.AddNode("Redis"))
				a.PauseAfter(resp.Acquires)
				var err error
				a.Do(func() {
					ctx, cancel := context.WithTimeout(ctx, tt.before)
					defer cancel()
					locker := saferelease.New(a.Redis())
					err = locker.Do(ctx, "order:1", ttl, func(ctx context.Context) error {
						ctx, cancel := context.WithTimeout(ctx, tt.inside)
						defer cancel()
						<-ctx.Done() // works until it is cancelled
						return nil
					})
				})
				w.AdvanceTo(4 * time.Second)
				a.Resume()
				w.AdvanceTo(time.Minute)
				require.ErrorIs(w, err, tt.want)
			})
		})
	}
}
