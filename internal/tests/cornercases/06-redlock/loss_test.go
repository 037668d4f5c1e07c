package redlock_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock/production"
)

// The next renewal cancels the context, with a cause that distinguishes expired from stolen.
// Covers Q6 in docs/faults.md.
func TestQuorumLossIsDetectedWithinOneInterval(t *testing.T) {
	for name, tc := range map[string]struct {
		value string // what replaces the holder's token; empty for no key
		cause error
	}{
		"expired": {value: "", cause: redlock.ErrExpired},
		"stolen":  {value: thiefToken, cause: redlock.ErrStolen},
	} {
		t.Run(name, func(t *testing.T) {
			withNodes(t, 5, func(f *fixture) {
				lock := f.mustAcquire(f.newClient("A"))
				f.AdvanceTo(5 * time.Second)
				for _, n := range f.nodes[1:4] {
					n.Delete(redisKey)
					if tc.value != "" {
						n.Set(redisKey, tc.value, 10*ttl)
					}
				}
				f.AdvanceTo(9 * time.Second)
				require.NoError(f, lock.Context().Err())
				f.AdvanceTo(10*time.Second + time.Millisecond)
				require.ErrorIs(f, context.Cause(lock.Context()), redlock.ErrLockLost)
				require.ErrorIs(f, context.Cause(lock.Context()), tc.cause)
				require.ErrorIs(f, lock.Unlock(ctx), tc.cause)
				f.AdvanceTo(11 * time.Second)
				require.Empty(f, f.nodes[0].Value(redisKey))
				require.Equal(f, tc.value, f.nodes[1].Value(redisKey))
			})
		})
	}
}

func TestMinorityLossKeepsLock(t *testing.T) {
	withNodes(t, 5, func(f *fixture) {
		lock := f.mustAcquire(f.newClient("A"))
		f.AdvanceTo(5 * time.Second)
		f.nodes[0].Delete(redisKey)
		f.nodes[0].Set(redisKey, thiefToken, 100*ttl)
		f.nodes[1].Crash()
		f.AdvanceTo(5 * time.Minute)
		require.NoError(f, lock.Context().Err())
		require.NoError(f, lock.Unlock(ctx))
		f.AdvanceTo(6 * time.Minute)
		require.Equal(f, thiefToken, f.nodes[0].Value(redisKey))
	})
}

func TestLosingHalfTheNodesLosesLock(t *testing.T) {
	const nodes = 4
	for lost := 0; lost <= nodes/2; lost++ {
		wantLost := lost == nodes/2
		withNodes(t, nodes, func(f *fixture) {
			lock := f.mustAcquire(f.newClient("A"))
			f.AdvanceTo(5 * time.Second)
			for _, n := range f.nodes[:lost] {
				n.Delete(redisKey)
			}
			f.AdvanceTo(10*time.Second + time.Millisecond)
			require.Equal(f, wantLost, lock.Context().Err() != nil, "%d lost", lost)
			if !wantLost {
				require.NoError(f, lock.Unlock(ctx))
				return
			}
			require.ErrorIs(f, context.Cause(lock.Context()), redlock.ErrExpired)
			_ = lock.Unlock(ctx)
		})
	}
}

// N3 never granted the lock, so losing the key on N1 leaves one node of three.
func TestLostVoteStopsCounting(t *testing.T) {
	for name, value := range map[string]string{"expired": "", "stolen": thiefToken} {
		t.Run(name, func(t *testing.T) {
			withNodes(t, 3, func(f *fixture) {
				f.nodes[2].Hang()
				lock := f.mustAcquire(f.newClient("A"))
				f.AdvanceTo(5 * time.Second)
				f.nodes[0].Delete(redisKey)
				if value != "" {
					f.nodes[0].Set(redisKey, value, 10*ttl)
				}
				f.AdvanceTo(9 * time.Second)
				require.NoError(f, lock.Context().Err())
				f.AdvanceTo(10*time.Second + instant)
				require.ErrorIs(f, context.Cause(lock.Context()), redlock.ErrLockLost)
				require.NotContains(f, context.Cause(lock.Context()).Error(), "pause",
					"the cause is the lost key")
				require.InDelta(f, 10*time.Second, f.deadline(lock), float64(3*time.Millisecond))
			})
		})
	}
}

func TestLateReplyRevealsQuorumLoss(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		lock := f.mustAcquire(f.newClient("A"))
		f.AdvanceTo(5 * time.Second)
		f.nodes[0].Delete(redisKey)
		f.nodes[1].Delete(redisKey)
		f.nodes[1].Hang()
		f.AdvanceTo(10*time.Second + 100*time.Millisecond)
		require.NoError(f, lock.Context().Err())
		f.nodes[1].Resume()
		quiesce()
		require.ErrorIs(f, context.Cause(lock.Context()), redlock.ErrExpired)
	})
}

// Renewals never recreate an expired key. Outages longer than the TTL therefore add up, even if
// only one node is down at a time.
// Covers Q6 in docs/faults.md.
func TestSlowRollingRestartLosesLock(t *testing.T) {
	withNodes(t, 5, func(f *fixture) {
		lock := f.mustAcquire(f.newClient("A"))
		for i, n := range f.nodes[:3] {
			require.NoError(f, lock.Context().Err(), "after %d nodes", i)
			f.AdvanceTo(time.Duration(10*i+1) * time.Minute)
			n.Crash()
			f.AdvanceTo(time.Duration(10*i+2) * time.Minute)
			n.Restart()
			f.AdvanceTo(time.Duration(10*i+3) * time.Minute)
		}
		require.ErrorIs(f, lock.Unlock(ctx), redlock.ErrExpired)
	})
}

// Each node restarts with its data before the key expires.
func TestFastRollingRestartKeepsLock(t *testing.T) {
	withNodes(t, 5, func(f *fixture) {
		lock := f.mustAcquire(f.newClient("A"))
		for i, n := range f.nodes {
			f.AdvanceTo(time.Duration(4*i+1) * time.Minute)
			n.Crash()
			f.AdvanceTo(time.Duration(4*i+1)*time.Minute + 5*time.Second)
			n.Restart()
			f.AdvanceTo(time.Duration(4*i+3) * time.Minute)
			require.NoError(f, lock.Context().Err())
		}
		require.NoError(f, lock.Unlock(ctx))
	})
}
