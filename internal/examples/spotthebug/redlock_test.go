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

type quorumFunc func(ctx context.Context, nodes []*redis.Client, key, token string) bool

func TestQuorumOfReachableNodes(t *testing.T) {
	acquiresWithTwoNodes := func(acquire quorumFunc) (ok bool) {
		withFiveNodes(t, defaultTimeout, func(w *sim.World, nodes []*sim.Node, a, b *client) {
			for _, node := range nodes[:3] {
				node.Crash()
			}
			ok = acquire(ctx, a.nodes, key, newToken())
			w.AdvanceTo(10 * time.Second)
			for _, node := range nodes[:3] {
				node.Restart()
			}
			w.AdvanceTo(11 * time.Second)
			assert.True(t, acquire(ctx, b.nodes, key, newToken()), "B acquires the other three")
		})
		return ok
	}
	assert.True(t, acquiresWithTwoNodes(acquireQuorum), "bug")
	assert.False(t, acquiresWithTwoNodes(acquireQuorumFixed), "fix")
}

func TestElapsedOnTheWallClock(t *testing.T) {
	type validityFunc func(nodes []*redis.Client, wall func() time.Time) time.Duration
	pastExpiry := func(acquire validityFunc) (excess time.Duration) {
		withFiveNodes(t, defaultTimeout, func(w *sim.World, nodes []*sim.Node, a, b *client) {
			var offset time.Duration
			wall := func() time.Time { return time.Now().Add(offset) }
			a.PauseAfter(resp.Acquires)
			validity := make(chan time.Duration, 1)
			a.Do(func() { validity <- acquire(a.nodes, wall) })
			w.AdvanceTo(10 * time.Second)
			offset = -time.Minute
			a.Resume()
			excess = <-validity - nodes[0].TTL(key)
		})
		return excess
	}
	buggy := func(nodes []*redis.Client, wall func() time.Time) time.Duration {
		return validFor(ctx, nodes, key, newToken(), wall)
	}
	fixed := func(nodes []*redis.Client, _ func() time.Time) time.Duration {
		return validForFixed(ctx, nodes, key, newToken())
	}
	assert.Greater(t, pastExpiry(buggy), 59*time.Second, "bug")
	assert.Negative(t, pastExpiry(fixed), "fix")
}

func TestDriftAdded(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		a.mustLock()
		w.AdvanceTo(time.Second)
		node.JumpClock(ttl / 100) // The server's clock runs 1% fast.

		w.AdvanceTo(validityFixed(0) - time.Millisecond)
		assert.False(t, b.tryLock(), "fix: the key outlives A's deadline")
		w.AdvanceTo(validity(0) - time.Millisecond)
		assert.True(t, b.tryLock(), "bug: B acquires before A's deadline")
	})
}

func TestSequentialAcquireWithHungNodes(t *testing.T) {
	latency := func(acquire quorumFunc) (elapsed time.Duration) {
		withFiveNodes(t, defaultTimeout, func(w *sim.World, nodes []*sim.Node, a, b *client) {
			nodes[0].Hang()
			nodes[1].Hang()
			require.True(t, acquire(ctx, a.nodes, key, newToken()))
			elapsed = w.Now()
		})
		return elapsed
	}
	assert.GreaterOrEqual(t, latency(acquireOnNodes), 4*time.Second, "bug")
	assert.Less(t, latency(acquireOnNodesFixed), 10*time.Millisecond, "fix")
}

func TestValidityNotReturned(t *testing.T) {
	const timeout = 15 * time.Second
	withFiveNodes(t, timeout, func(w *sim.World, nodes []*sim.Node, a, b *client) {
		nodes[3].Hang()
		require.True(t, acquireInTime(ctx, a.nodes, key, newToken()))
		assumedDeadline := w.Now() + ttl
		nodes[3].Resume()
		w.AdvanceTo(31 * time.Second)
		assert.True(t, acquireQuorumFixed(ctx, b.nodes, key, newToken()))
		assert.Less(t, w.Now(), assumedDeadline, "bug: A still relies on the lock")
	})
	withFiveNodes(t, timeout, func(w *sim.World, nodes []*sim.Node, a, b *client) {
		nodes[3].Hang()
		remaining := validForFixed(ctx, a.nodes, key, newToken())
		assert.Positive(t, remaining)
		assert.Less(t, remaining, ttl-timeout, "fix: A stops before the first key expires")
	})
}

func TestRollbackOnCancelledContext(t *testing.T) {
	leftover := func(acquire quorumFunc) (token string) {
		withFiveNodes(t, defaultTimeout, func(w *sim.World, nodes []*sim.Node, a, b *client) {
			for _, node := range nodes[1:] {
				node.Hang()
			}
			ctx, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
			defer cancel()
			require.False(t, acquire(ctx, a.nodes, key, newToken()))
			token = nodes[0].Value(key)
		})
		return token
	}
	assert.NotEmpty(t, leftover(acquireOrRollBack), "bug")
	assert.Empty(t, leftover(acquireOrRollBackFixed), "fix")
}
