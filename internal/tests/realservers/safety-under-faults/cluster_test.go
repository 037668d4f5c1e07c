package safety_test

import (
	"context"
	"regexp"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog"
	"example.com/redislock/docs/production"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/testenv"
)

// The primary's machine dies, and its replica takes over before the first renewal. That renewal
// times out and dials the dead node again. Five dials of 5 s outlast the lease; one does not.
//
// Meanwhile go-redis reloads the slot map from a random node, which cannot change the result. A new
// map does not interrupt the dials, and the lease is long enough to query the dead node first.
func TestDeadClusterPrimaryNeedsASingleDial(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	const ttl = 30 * time.Second
	ctx, c := t.Context(), redistest.StartCluster(t)
	acquire := func(name string, edit func(*redis.ClusterOptions)) *watchdog.Lease {
		// A second idle connection would spare the renewal its dial.
		opts := &redis.ClusterOptions{Addrs: []string{c.Primary.Addr()}, MaxIdleConns: 1}
		production.ConfigureCluster(opts)
		edit(opts)
		rdb := redistest.NewClusterClient(t, opts)
		lease, err := watchdog.TryLock(ctx, rdb, name, ttl)
		require.NoError(t, err)
		return lease
	}
	firstRenewal := time.Now().Add(ttl / 3)
	oneDial := acquire("order:1", func(*redis.ClusterOptions) {})
	fiveDials := acquire("order:2", func(o *redis.ClusterOptions) { o.DialerRetries = 0 })
	replica := c.Replica.Client(t)
	replicated := func() bool { return replica.DBSize(ctx).Val() == 2 }
	require.Eventually(t, replicated, waitTimeout, pollInterval)

	makeUnreachable(t, c.Primary)
	takeOver(t, c)
	require.Positive(t, time.Until(firstRenewal), "the takeover must precede the first renewal")

	// This lease began last, so the other can outlive it only by a renewal on the new primary.
	lost := func() bool { return fiveDials.Context().Err() != nil }
	require.Eventually(t, lost, 2*ttl, pollInterval, "five dials should lose the lock")
	assert.ErrorIs(t, context.Cause(fiveDials.Context()), watchdog.ErrLost)
	require.NoError(t, context.Cause(oneDial.Context()), "one dial should keep the lock")
	assert.NoError(t, oneDial.Unlock(ctx))
}

// takeOver promotes the replica without its primary, and waits until the third node knows.
func takeOver(t *testing.T, c *redistest.Cluster) {
	require.NoError(t, c.Replica.Client(t).Do(t.Context(), "CLUSTER", "FAILOVER", "TAKEOVER").Err())
	third := c.Target.Client(t)
	promoted := regexp.MustCompile(regexp.QuoteMeta(c.Replica.Addr()) + `@\S+ master `)
	knows := func() bool { return promoted.MatchString(third.ClusterNodes(t.Context()).Val()) }
	require.Eventually(t, knows, waitTimeout, pollInterval)
}
