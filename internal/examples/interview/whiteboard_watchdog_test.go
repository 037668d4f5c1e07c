package interview

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

func TestWhiteboardRenewsAndHandsOver(t *testing.T) {
	whiteboardTest(t, func(w *sim.World, n *sim.Node, a, b *sim.Client) {
		first := startJob(w, a, withRenewedLock, 95*time.Second)
		second := startJob(w, b, withRenewedLock, time.Second)
		w.AdvanceTo(2 * time.Minute)
		assert.Equal(t, 95*time.Second, first.left)
		assert.GreaterOrEqual(t, second.entered, first.left)
		assert.Less(t, second.entered, first.left+time.Second)
		assert.Equal(t, second.entered+time.Second, second.left, "its lease began with its last SET")
		assert.NoError(t, errors.Join(first.err, second.err))
		assert.Zero(t, n.TTL(key))
	})
}

// The last command that succeeds has a slow reply, so counting from the reply would be too late.
func TestWhiteboardStopsBeforeTheKeyExpires(t *testing.T) {
	for command, sent := range map[string]time.Duration{"SET": 0, "EVAL": 10 * time.Second} {
		whiteboardTest(t, func(w *sim.World, n *sim.Node, a, _ *sim.Client) {
			a.PauseAfter(resp.Named(command))
			j := startJob(w, a, withRenewedLock, time.Hour)
			w.AdvanceTo(sent + 2*time.Second)
			a.Resume()
			n.Hang()
			w.AdvanceTo(sent + ttl - time.Millisecond)
			require.Positive(t, n.TTL(key))
			assert.Equal(t, sent+29700*time.Millisecond, j.left, "%s: a margin of 1%%", command)
			assert.ErrorIs(t, j.cause, errLost)
		})
	}
}

func TestWhiteboardSurvivesAFailedRenewal(t *testing.T) {
	whiteboardTest(t, func(w *sim.World, n *sim.Node, a, _ *sim.Client) {
		j := startJob(w, a, withRenewedLock, 45*time.Second)
		n.FailCommands("ERR unavailable")
		w.AdvanceTo(15 * time.Second)
		n.Recover()
		w.AdvanceTo(21 * time.Second)
		assert.Equal(t, ttl-time.Second, n.TTL(key), "renewed at 20s")
		w.AdvanceTo(time.Minute)
		assert.Equal(t, 45*time.Second, j.left)
		assert.NoError(t, j.err)
	})
}

func TestWhiteboardLeavesAnotherClientsKey(t *testing.T) {
	whiteboardTest(t, func(w *sim.World, n *sim.Node, a, b *sim.Client) {
		j := startJob(w, a, withRenewedLock, time.Hour)
		w.AdvanceTo(5 * time.Second)
		n.Delete(key)
		startJob(w, b, withRenewedLock, time.Hour)
		w.AdvanceTo(11 * time.Second)
		assert.Equal(t, 10*time.Second, j.left, "the first renewal is refused")
		assert.ErrorIs(t, j.cause, errLost)
		assert.ErrorIs(t, j.err, errLost)
		assert.Equal(t, 24*time.Second, n.TTL(key), "neither renewed nor deleted")
	})
}

func TestWhiteboardRenewsUntilTheWorkReturns(t *testing.T) {
	whiteboardTest(t, func(w *sim.World, _ *sim.Node, a, b *sim.Client) {
		ctx, cancel := context.WithCancel(context.Background())
		a.Do(func() {
			assert.NoError(t, withRenewedLock(ctx, a.Redis(), key, func(context.Context) error {
				cancel()
				time.Sleep(40 * time.Second)
				return nil
			}))
		})
		next := startJob(w, b, withRenewedLock, time.Second)
		w.AdvanceTo(time.Minute)
		assert.GreaterOrEqual(t, next.entered, 40*time.Second)
	})
}

func TestWhiteboardIgnoresALateReply(t *testing.T) {
	whiteboardTest(t, func(w *sim.World, _ *sim.Node, a, b *sim.Client) {
		a.PauseAfter(resp.Named("SET"))
		late := startJob(w, a, withRenewedLock, time.Second)
		next := startJob(w, b, withRenewedLock, 10*time.Second)
		w.AdvanceTo(35 * time.Second)
		a.Resume()
		w.AdvanceTo(time.Minute)
		assert.Equal(t, sim.Forever, late.entered)
		assert.ErrorIs(t, late.err, errLost)
		assert.NoError(t, next.err)
	})
}

// The page names this limit.
func TestWhiteboardLosesTheLockAfterTwoFailedRenewals(t *testing.T) {
	whiteboardTest(t, func(w *sim.World, n *sim.Node, a, _ *sim.Client) {
		j := startJob(w, a, withRenewedLock, time.Hour)
		w.AdvanceTo(9500 * time.Millisecond)
		n.FailCommands("ERR unavailable")
		w.AdvanceTo(w.Now() + 11*time.Second)
		n.Recover()
		w.AdvanceTo(29800 * time.Millisecond)
		assert.Zero(t, n.TTL(key), "the release succeeds")
		assert.ErrorIs(t, j.err, errLost)
	})
}

func TestWhiteboardStopsRenewingAfterALoss(t *testing.T) {
	for loss, cause := range map[string]func(*sim.Node){
		"a refusal":    func(n *sim.Node) { n.Delete(key) },
		"the deadline": func(n *sim.Node) { n.FailCommands("ERR unavailable") },
	} {
		whiteboardTest(t, func(w *sim.World, n *sim.Node, a, _ *sim.Client) {
			err := withRenewedLock(context.Background(), a.Redis(), key, func(ctx context.Context) error {
				cause(n)
				<-ctx.Done()
				before := w.History().CommandTimes()
				time.Sleep(time.Minute)
				assert.Equal(t, before, w.History().CommandTimes(), loss)
				return nil
			})
			assert.ErrorIs(t, err, errLost, loss)
		})
	}
}

func TestWhiteboardStopsWhenTheWorkReturns(t *testing.T) {
	whiteboardTest(t, func(w *sim.World, _ *sim.Node, a, _ *sim.Client) {
		var workCtx context.Context
		err := withRenewedLock(context.Background(), a.Redis(), key, func(ctx context.Context) error {
			workCtx = ctx
			return nil
		})
		assert.NoError(t, err)
		assert.Error(t, workCtx.Err())
		w.AdvanceTo(time.Minute)
		assert.Len(t, w.History().CommandTimes(), 2, "the acquire and the release")
	})
}
