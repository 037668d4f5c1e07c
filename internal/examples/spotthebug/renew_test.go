package spotthebug

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

func TestRenewalWithoutOwnerCheck(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		token := a.mustLock()
		w.AdvanceTo(31 * time.Second)
		require.True(t, b.tryLock())
		w.AdvanceTo(40 * time.Second)

		assert.False(t, must(renew(ctx, a.rdb, key, token)), "fix: A learns of the loss")
		assert.Equal(t, 21*time.Second, node.TTL(key), "fix: B's TTL is unchanged")

		assert.True(t, must(renewLease(ctx, a.rdb, key)), "bug: A sees a success")
		assert.Equal(t, 30*time.Second, node.TTL(key), "bug: A renewed B's key")
	})
}

func TestExtendIntoThePast(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		token := a.mustLock()
		past := time.Now()
		w.AdvanceTo(time.Second)

		held, err := extendUntilFixed(ctx, a.rdb, key, token, past)
		assert.Error(t, err)
		assert.False(t, held)
		assert.False(t, b.tryLock(), "fix: A keeps the rest of its lease")

		w.AdvanceTo(2 * time.Second)
		assert.True(t, must(extendUntil(ctx, a.rdb, key, token, past)), "bug: A sees a success")
		assert.True(t, b.tryLock(), "bug: the key was deleted")
	})
}

// renewFunc is leaseUntil or its fix.
type renewFunc func(ctx context.Context, rdb *redis.Client, key, token string) (time.Time, error)

func TestDeadlineCountedFromTheReply(t *testing.T) {
	pastExpiry := func(renew renewFunc) (excess time.Duration) {
		withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
			token := a.mustLock()
			w.AdvanceTo(time.Second)
			a.PauseAfter(resp.Extends)
			var deadline time.Time
			a.Do(func() { deadline = must(renew(ctx, a.rdb, key, token)) })
			w.AdvanceTo(21 * time.Second)
			a.Resume()
			require.NotZero(t, deadline)
			excess = time.Until(deadline) - node.TTL(key)
		})
		return excess
	}
	assert.Equal(t, 20*time.Second, pastExpiry(leaseUntil), "bug")
	assert.Negative(t, pastExpiry(leaseUntilFixed), "fix")
}

// watchFunc is keepAliveFixed or keepAliveSilently.
type watchFunc func(ctx context.Context, rdb *redis.Client, key, token string,
	acquireSent time.Time, lost context.CancelCauseFunc)

func keepAliveSilently(ctx context.Context, rdb *redis.Client, key, token string,
	_ time.Time, _ context.CancelCauseFunc) {
	keepAlive(ctx, rdb, key, token)
}

func TestRenewalThatOnlyLogs(t *testing.T) {
	for name, fault := range map[string]func(*sim.Node, *client){
		"key deleted": func(node *sim.Node, _ *client) { node.Delete(key) },
		"partition":   func(_ *sim.Node, a *client) { a.Partition() },
		"read-only":   func(node *sim.Node, _ *client) { node.FailCommands("READONLY replica") },
	} {
		t.Run(name, func(t *testing.T) {
			causeWhenBAcquires := func(watch watchFunc) (cause error) {
				withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
					work, cancel := context.WithCancelCause(ctx)
					defer cancel(nil)
					sent := time.Now()
					go watch(work, a.rdb, key, a.mustLock(), sent, cancel)
					w.AdvanceTo(12 * time.Second)
					fault(node, a)
					w.AdvanceTo(40500 * time.Millisecond)
					node.Recover()
					require.True(t, b.tryLock())
					cause = context.Cause(work)
				})
				return cause
			}
			assert.NoError(t, causeWhenBAcquires(keepAliveSilently), "bug: A keeps working")
			assert.ErrorIs(t, causeWhenBAcquires(keepAliveFixed), errLost, "fix")
		})
	}
}

func TestFixedWatchdogAllowsForSlowAcquire(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		work, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		sent := time.Now()
		token := a.mustLock()
		w.AdvanceTo(5 * time.Second) // The watchdog starts late, as it does after a slow reply.
		a.Partition()
		go keepAliveFixed(work, a.rdb, key, token, sent, cancel)
		w.AdvanceTo(ttl - time.Millisecond)
		assert.ErrorIs(t, context.Cause(work), errLost)
	})
}

// startFunc starts a watchdog.
type startFunc func(rdb *redis.Client, key, token string) (stop context.CancelFunc)

// separateWatchdogs adapts startWatchdog for tests that ignore a loss.
func separateWatchdogs() startFunc {
	return func(rdb *redis.Client, key, token string) context.CancelFunc {
		return startWatchdog(rdb, key, token, time.Now(), func(error) {})
	}
}

// sharedWatchdogs adapts one process's watchdogs.
func sharedWatchdogs() startFunc {
	d := &watchdogs{cancels: map[string]context.CancelFunc{}}
	return func(rdb *redis.Client, key, token string) context.CancelFunc {
		d.rdb = rdb
		d.start(key, token)
		return func() { d.stop(key) }
	}
}

func TestWatchdogsIndexedByKey(t *testing.T) {
	secondLosesLock := func(start startFunc) (lost bool) {
		withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
			stopFirst := start(a.rdb, key, a.mustLock())
			w.AdvanceTo(12 * time.Second)
			node.Delete(key)
			w.AdvanceTo(21 * time.Second)
			stopSecond := start(a.rdb, key, a.mustLock())
			defer stopSecond()
			w.AdvanceTo(25 * time.Second)
			stopFirst()
			w.AdvanceTo(time.Minute)
			lost = b.tryLock()
		})
		return lost
	}
	assert.True(t, secondLosesLock(sharedWatchdogs()), "bug")
	assert.False(t, secondLosesLock(separateWatchdogs()), "fix")
}

func TestSeparateWatchdogReportsALoss(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		work, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		sent := time.Now()
		stop := startWatchdog(a.rdb, key, a.mustLock(), sent, cancel)
		defer stop()
		node.Delete(key)
		w.AdvanceTo(11 * time.Second)
		assert.ErrorIs(t, context.Cause(work), errLost)
	})
}
