package delex

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

var ctx = context.Background()

const key = "lock:order:1"

func TestMain(m *testing.M) { testenv.Main(m) }

// tryLock acquires the lock for 30 seconds, with the client's name as the token.
func tryLock(c *sim.Client) (ok bool) {
	c.Do(func() { ok = c.Redis().Do(ctx, "SET", key, c.Name(), "NX", "PX", 30_000).Err() == nil })
	return ok
}

// unlock releases a lock acquired by tryLock.
func unlock(c *sim.Client) (err error) {
	c.Do(func() { err = release(ctx, c.Redis(), key, c.Name()) })
	return err
}

// Chapter 02's race: A's release arrives after B has acquired the lock, and deletes nothing.
func TestLateDelexKeepsTheNextHoldersKey(t *testing.T) {
	h := timeline.Run(t, func(w *sim.World) {
		n := w.AddNode("Redis")
		a, b, c := w.AddClient("A", n), w.AddClient("B", n), w.AddClient("C", n)
		require.True(t, tryLock(a))
		w.AdvanceTo(29500 * time.Millisecond)
		a.PauseBefore(resp.Releases)
		var err error
		a.Do(func() { err = release(ctx, a.Redis(), key, "A") })
		w.AdvanceTo(30500 * time.Millisecond)
		require.True(t, tryLock(b))
		w.AdvanceTo(31 * time.Second)
		a.Resume()
		require.ErrorIs(t, err, errNotHeld)
		w.AdvanceTo(32 * time.Second)
		require.False(t, tryLock(c), "B still holds the lock")
		require.NoError(t, unlock(b))
	})
	require.Equal(t, sim.Safe, sim.Check(h).Verdict)
	require.True(t, h.Contended())
}

// Unlike chapter 03's script, DELEX replies 0 in both cases.
func TestDelexCannotDistinguishExpiredFromStolen(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		n := w.AddNode("Redis")
		a, b := w.AddClient("A", n), w.AddClient("B", n)
		require.True(t, tryLock(a))
		w.AdvanceTo(31 * time.Second)
		require.Equal(t, errNotHeld, unlock(a), "the key has expired")
		require.True(t, tryLock(b))
		w.AdvanceTo(32 * time.Second)
		require.Equal(t, errNotHeld, unlock(a), "the key is B's")
	})
}

// After a lost reply, go-redis retries and finds no key, so a successful release reports a loss.
func TestDelexOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		trial.Node.Set(key, "A", 30*time.Second)
		err := release(ctx, trial.Client.Redis(), key, "A")
		require.Empty(trial, trial.Node.Value(key))
		if trial.LostReply != "" {
			require.ErrorIs(trial, err, errNotHeld)
			return
		}
		require.NoError(trial, err)
	})
}
