package interview

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// stage is withLock or withRenewedLock.
type stage func(context.Context, redis.UniversalClient, string, func(context.Context) error) error

func inBothStages(t *testing.T, test func(t *testing.T, lock stage)) {
	t.Run("first stage", func(t *testing.T) { test(t, withLock) })
	t.Run("second stage", func(t *testing.T) { test(t, withRenewedLock) })
}

// job is one call of a stage, whose work lasts for a while or until its context is cancelled.
type job struct {
	cancel        context.CancelFunc
	entered, left time.Duration // sim.Forever until it happens
	cause, err    error         // of the work's context, and of the call
}

func startJob(w *sim.World, c *sim.Client, lock stage, d time.Duration) *job {
	ctx, cancel := context.WithCancel(context.Background())
	w.AtEnd(cancel)
	j := &job{cancel: cancel, entered: sim.Forever, left: sim.Forever}
	c.Do(func() {
		j.err = lock(ctx, c.Redis(), key, func(ctx context.Context) error {
			j.entered = w.Now()
			select {
			case <-ctx.Done():
			case <-time.After(d):
			}
			j.left = w.Now()
			j.cause = context.Cause(ctx)
			return nil
		})
	})
	return j
}

// whiteboardTest runs a scenario with one node and two clients.
func whiteboardTest(t *testing.T, scenario func(w *sim.World, n *sim.Node, a, b *sim.Client)) {
	timeline.Run(t, func(w *sim.World) {
		n := w.AddNode("Redis")
		scenario(w, n, w.AddClient("A", n), w.AddClient("B", n))
	})
}

func TestWhiteboardHandsOver(t *testing.T) {
	inBothStages(t, func(t *testing.T, lock stage) {
		whiteboardTest(t, func(w *sim.World, n *sim.Node, a, b *sim.Client) {
			first := startJob(w, a, lock, 5*time.Second)
			assert.Equal(t, ttl, n.TTL(key))
			second := startJob(w, b, lock, time.Second)
			w.AdvanceTo(7 * time.Second)
			assert.GreaterOrEqual(t, second.entered, first.left)
			assert.Less(t, second.entered, first.left+time.Second)
			assert.NoError(t, errors.Join(first.err, second.err))
			assert.Zero(t, n.TTL(key))
		})
	})
}

func TestWhiteboardCancellation(t *testing.T) {
	inBothStages(t, func(t *testing.T, lock stage) {
		whiteboardTest(t, func(w *sim.World, n *sim.Node, a, b *sim.Client) {
			holder := startJob(w, a, lock, time.Hour)
			waiter := startJob(w, b, lock, time.Hour)
			waiter.cancel()
			w.AdvanceTo(time.Millisecond)
			assert.ErrorIs(t, waiter.err, context.Canceled)
			assert.Equal(t, sim.Forever, waiter.entered)

			holder.cancel()
			w.AdvanceTo(2 * time.Millisecond)
			assert.ErrorIs(t, holder.cause, context.Canceled)
			assert.Zero(t, n.TTL(key), "the release ignores the cancellation")
		})
	})
}

func TestWhiteboardReleasesAfterAPanic(t *testing.T) {
	inBothStages(t, func(t *testing.T, lock stage) {
		server, rdb := connect(t)
		assert.Panics(t, func() {
			_ = lock(t.Context(), rdb, key, func(context.Context) error { panic("bug") })
		})
		assert.False(t, server.Exists(key))
	})
}

func TestWhiteboardDoesNotWaitInAnOutage(t *testing.T) {
	inBothStages(t, func(t *testing.T, lock stage) {
		whiteboardTest(t, func(w *sim.World, n *sim.Node, a, _ *sim.Client) {
			n.FailCommands("ERR unavailable")
			j := startJob(w, a, lock, time.Second)
			assert.ErrorContains(t, j.err, "unavailable")
			assert.Equal(t, sim.Forever, j.entered)
		})
	})
}

func TestWhiteboardReturnsTheWorksError(t *testing.T) {
	inBothStages(t, func(t *testing.T, lock stage) {
		server, rdb := connect(t)
		errWork := errors.New("work failed")
		err := lock(t.Context(), rdb, key, func(context.Context) error {
			server.SetError("ERR unavailable")
			return errWork
		})
		assert.ErrorIs(t, err, errWork)
		assert.ErrorIs(t, err, errLost, "the release failed")
		assert.ErrorContains(t, err, "unavailable", "the release's own error")
	})
}

// The page names this limit.
func TestWhiteboardWaitsForItsOwnKeyAfterALostReply(t *testing.T) {
	inBothStages(t, func(t *testing.T, lock stage) {
		whiteboardTest(t, func(w *sim.World, _ *sim.Node, a, _ *sim.Client) {
			a.LoseReply(resp.Named("SET"), 1)
			j := startJob(w, a, lock, time.Second)
			w.AdvanceTo(time.Minute)
			assert.InDelta(t, ttl, j.entered, float64(time.Second))
		})
	})
}

func TestWhiteboardRetriesWithJitter(t *testing.T) {
	inBothStages(t, func(t *testing.T, lock stage) {
		whiteboardTest(t, func(w *sim.World, n *sim.Node, a, _ *sim.Client) {
			n.Set(key, "another token", time.Minute)
			startJob(w, a, lock, time.Second)
			w.AdvanceTo(5 * time.Second)
			delays := map[time.Duration]bool{}
			var previous time.Duration
			for _, at := range w.History().CommandTimes() {
				delays[at-previous] = true
				previous = at
			}
			assert.Greater(t, len(delays), 10, "distinct delays")
		})
	})
}

// This is why the second stage exists.
func TestWhiteboardFirstStageExpiresDuringLongWork(t *testing.T) {
	whiteboardTest(t, func(w *sim.World, n *sim.Node, a, b *sim.Client) {
		slow := startJob(w, a, withLock, 40*time.Second)
		next := startJob(w, b, withLock, 20*time.Second)
		w.AdvanceTo(41 * time.Second)
		assert.Less(t, next.entered, slow.left, "mutual exclusion is violated")
		assert.ErrorIs(t, slow.err, errLost)
		assert.Positive(t, n.TTL(key), "the late release leaves B's key")
	})
}
