package redistest

import (
	"testing"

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
	eventually(t, func() bool { return replica.Get(ctx, "before").Val() == "1" })

	g.CutReplication()
	require.NoError(t, c.Set(ctx, "after", "1", 0).Err())
	g.FailOver()

	eventually(t, func() bool { return c.Set(ctx, "new", "1", 0).Err() == nil })
	require.Equal(t, "1", c.Get(ctx, "before").Val())
	require.ErrorIs(t, c.Get(ctx, "after").Err(), redis.Nil)
	require.Equal(t, "1", replica.Get(ctx, "new").Val(), "the client uses the new primary")
}

func TestGroupClientCannotReconnectAfterItsTest(t *testing.T) {
	t.Parallel()
	group := StartGroup(t)
	var opts *redis.Options
	t.Run("use a client", func(t *testing.T) { opts = group.Client(t).Options() })

	_, err := opts.Dialer(t.Context(), "tcp", opts.Addr) // as go-redis's background dials do
	require.Error(t, err)
}
