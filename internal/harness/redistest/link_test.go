package redistest

import (
	"os"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
)

// startLink returns a link to a new server, and a client with one open connection through it.
func startLink(t *testing.T) (*Link, *redis.Client) {
	t.Helper()
	link := NewLink(t, Start(t).Addr())
	c := NewClient(t, &redis.Options{Addr: link.Addr(), MaxRetries: -1})
	require.NoError(t, c.Set(t.Context(), "k", "v", 0).Err())
	return link, c
}

func TestHalfOpenAffectsOnlyOpenConnections(t *testing.T) {
	link, c := startLink(t)
	link.HalfOpen()
	err := c.WithTimeout(100*time.Millisecond).Del(t.Context(), "k").Err()
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
	require.Equal(t, "v", c.Get(t.Context(), "k").Val())
}

func TestNextFaultsAffectOneConnection(t *testing.T) {
	link, c := startLink(t)
	timesOut := func() {
		err := c.WithTimeout(100*time.Millisecond).Del(t.Context(), "k").Err()
		require.ErrorIs(t, err, os.ErrDeadlineExceeded)
	}
	link.HalfOpenNext()
	timesOut()
	require.Equal(t, "v", c.Get(t.Context(), "k").Val(), "the request was dropped")

	link.SilenceNext()
	timesOut()
	eventually(t, func() bool { return c.Get(t.Context(), "k").Err() == redis.Nil })
}

func TestMoveTakesEffectAfterKillConnections(t *testing.T) {
	link, c := startLink(t)
	link.Move(Start(t).Addr())
	require.Equal(t, "v", c.Get(t.Context(), "k").Val())

	link.KillConnections()
	require.Equal(t, 1, link.Stats().KilledConns)
	moved := func() bool { return c.Get(t.Context(), "k").Err() == redis.Nil }
	eventually(t, moved)
}

func TestLinkDelay(t *testing.T) {
	const delay = 30 * time.Millisecond
	link, c := startLink(t)
	link.Delay(delay)
	start := time.Now()
	require.NoError(t, c.Ping(t.Context()).Err())
	require.GreaterOrEqual(t, time.Since(start), delay)
	require.Equal(t, len("+PONG\r\n"), link.Stats().DelayedBytes)
}

// A silent link drops replicated writes while the primary still lists the replica as connected.
func TestPrimaryDoesNotNoticeASilentLink(t *testing.T) {
	ctx := t.Context()
	primary := Start(t)
	link := NewLink(t, primary.Addr())
	replica := Start(t, link.ReplicaOf()...).Client(t)
	c := primary.Client(t)
	eventually(t, func() bool { // replication works
		err := c.Set(ctx, "before", "1", 0).Err()
		return err == nil && replica.Exists(ctx, "before").Val() == 1
	})

	link.Silence()
	require.NoError(t, c.Set(ctx, "after", "1", 0).Err())
	require.Zero(t, c.Wait(ctx, 1, 100*time.Millisecond).Val(), "no replica acknowledges")
	require.Contains(t, c.Info(ctx, "replication").Val(), "connected_slaves:1")
	require.ErrorIs(t, replica.Get(ctx, "after").Err(), redis.Nil)
}
