package redistest

import (
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
)

// A failover loses the acknowledged writes that were not replicated. Earlier writes survive.
// Covers F1 in docs/faults.md.
func TestAcknowledgedWriteIsLostInAFailover(t *testing.T) {
	ctx := t.Context()
	g := StartGroup(t)
	c := g.Client(t)
	require.NoError(t, c.Set(ctx, "before", "1", 0).Err())
	replica := g.Replica.Client(t)
	require.Eventually(t, func() bool { return replica.Get(ctx, "before").Val() == "1" }, waitTimeout, pollInterval)

	g.CutReplication()
	require.NoError(t, c.Set(ctx, "after", "1", 0).Err())
	g.FailOver()

	require.Eventually(t, func() bool { return c.Set(ctx, "new", "1", 0).Err() == nil }, waitTimeout, pollInterval)
	require.Equal(t, "1", c.Get(ctx, "before").Val())
	require.ErrorIs(t, c.Get(ctx, "after").Err(), redis.Nil)
	require.Equal(t, "1", replica.Get(ctx, "new").Val(), "the client uses the new primary")
}

// A silent link drops replicated writes while the primary still lists the replica as connected.
func TestPrimaryDoesNotNoticeASilentLink(t *testing.T) {
	ctx := t.Context()
	primary := Start(t)
	link := NewLink(t, primary.Addr())
	replica := Start(t, link.ReplicaOf()...).Client(t)
	c := primary.Client(t)
	arrives := func(key string) func() bool {
		return func() bool { return c.Set(ctx, key, "1", 0).Err() == nil && replica.Exists(ctx, key).Val() == 1 }
	}
	require.Eventually(t, arrives("before"), waitTimeout, pollInterval)

	link.Silence()
	require.NoError(t, c.Set(ctx, "after", "1", 0).Err())
	require.Zero(t, c.Wait(ctx, 1, 100*time.Millisecond).Val(), "the replica doesn't confirm it")
	require.Contains(t, c.Info(ctx, "replication").Val(), "connected_slaves:1")
	require.ErrorIs(t, replica.Get(ctx, "after").Err(), redis.Nil)
}
