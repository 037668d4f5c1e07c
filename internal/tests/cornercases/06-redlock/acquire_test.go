package redlock_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock/production"
	"example.com/redislock/docs/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// With one to six nodes, a majority is necessary and sufficient. Minority grants are rolled back.
func TestAcquireNeedsQuorum(t *testing.T) {
	for n := 1; n <= 6; n++ {
		quorum := n/2 + 1
		t.Run(fmt.Sprintf("%d nodes", n), func(t *testing.T) {
			withNodes(t, n, func(f *fixture) {
				client := f.newClient("A")
				lock := f.mustAcquire(client)
				f.AdvanceTo(time.Second)
				for _, node := range f.nodes {
					require.Equal(f, lock.Token(), node.Value(redisKey))
				}
				require.NoError(f, lock.Unlock(ctx))
				f.AdvanceTo(2 * time.Second)
				f.requireNoKeys()

				// A bare majority is sufficient.
				for _, dead := range f.nodes[quorum:] {
					dead.Crash()
				}
				lock = f.mustAcquire(client)
				require.NoError(f, lock.Unlock(ctx))
				f.AdvanceTo(10 * time.Second)

				// One node fewer is not, and the error names every node that is down.
				f.nodes[quorum-1].Crash()
				_, err := client.TryLock(ctx, "order:1", ttl)
				require.Error(f, err)
				require.NotErrorIs(f, err, redlock.ErrNotAcquired)
				require.Equal(f, n-quorum+1, strings.Count(err.Error(), "node "), err)
				for i := quorum - 1; i < n; i++ {
					require.ErrorContains(f, err,
						fmt.Sprintf("node %d: dial sim: connection refused", i+1))
				}
				f.AdvanceTo(20 * time.Second)
				for _, node := range f.nodes[:quorum-1] {
					require.Empty(f, node.Value(redisKey))
				}
			})
		})
	}
}

// By default go-redis dials five times, which delays the error.
func TestAcquireReportsRefusedConnections(t *testing.T) {
	for name, tc := range map[string]struct {
		configure func(*redis.Options)
		wantDelay time.Duration
	}{
		"default dials": {configure: func(*redis.Options) {}, wantDelay: 400 * time.Millisecond},
		"one dial":      {configure: production.ConfigureRedlockNode, wantDelay: 0},
	} {
		t.Run(name, func(t *testing.T) {
			withNodes(t, 3, func(f *fixture) {
				locker, err := redlock.New(f.redisClients(tc.configure))
				require.NoError(f, err)
				f.nodes[1].Crash()
				f.nodes[2].Crash()
				_, err = locker.TryLock(ctx, "order:1", ttl)
				require.ErrorContains(f, err, "node 2: dial sim: connection refused")
				require.ErrorContains(f, err, "node 3: dial sim: connection refused")
				require.GreaterOrEqual(f, f.Now(), tc.wantDelay)
				require.LessOrEqual(f, f.Now(), tc.wantDelay+instant)
				f.AdvanceTo(time.Minute)
				f.requireNoKeys()
			})
		})
	}
}

// The lock is reported busy only if the nodes that did not reply are too few to form a quorum.
func TestBusyOnlyIfHungNodesCannotFormAQuorum(t *testing.T) {
	for name, tc := range map[string]struct {
		hungNodes int
		wantBusy  bool
	}{
		"the hung nodes are a quorum": {hungNodes: 2, wantBusy: false},
		"the hung node is a minority": {hungNodes: 1, wantBusy: true},
	} {
		t.Run(name, func(t *testing.T) {
			withNodes(t, 3, func(f *fixture) {
				f.nodes[0].Set(redisKey, otherToken, ttl)
				for _, n := range f.nodes[1:][:tc.hungNodes] {
					n.Hang()
				}
				_, err := f.newClient("A").TryLock(ctx, "order:1", ttl)
				require.Error(f, err)
				require.Equal(f, tc.wantBusy, errors.Is(err, redlock.ErrNotAcquired), err)
			})
		})
	}
}

// With a majority down, a key on the last node may be only another client's failed attempt.
func TestOutageIsNotContention(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		f.nodes[0].Set(redisKey, otherToken, time.Hour)
		f.nodes[1].Crash()
		f.nodes[2].Hang()
		waitCtx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		_, err := client.Lock(waitCtx, "order:1", ttl)
		require.ErrorContains(f, err, "node 3: no reply")
		require.NotErrorIs(f, err, redlock.ErrNotAcquired)
		require.Less(f, f.Now(), 7*time.Second, "Lock gives up when its patience ends")
	})
}

func TestCancelAfterAcquireKeepsLateGrants(t *testing.T) {
	withNodes(t, 5, func(f *fixture) {
		client := f.newClient("A")
		client.links[4].Redis().AddHook(sim.Delay(instant))
		ctx, cancel := context.WithCancel(ctx)
		lock, err := client.TryLock(ctx, "order:1", ttl)
		cancel()
		require.NoError(f, err)
		f.AdvanceTo(time.Second)
		for _, n := range f.nodes {
			require.Equal(f, lock.Token(), n.Value(redisKey))
		}
		require.NoError(f, lock.Unlock(ctx))
	})
}

func TestAcquireDoesNotOvertakeOwnRelease(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		first := f.mustAcquire(client)
		f.AdvanceTo(time.Second)
		release := client.links[2].DeliverLate(resp.Releases)
		require.NoError(f, first.Unlock(ctx))

		second := f.mustAcquire(client)
		f.AdvanceTo(1020 * time.Millisecond)
		release.Deliver()
		f.AdvanceTo(2 * time.Second)
		for _, node := range f.nodes {
			require.Equal(f, second.Token(), node.Value(redisKey))
		}
	})
}

// With one node hung, two clients each win one vote. Both must retry, and acquire the lock.
// This test would pass without jitter; the contract checks the delays.
// Covers Q7 in docs/faults.md.
func TestSplitVotesResolve(t *testing.T) {
	const timeout = 10 * time.Second
	rounds := 200
	if sim.RaceDetector {
		rounds = 10
	}
	var slowest time.Duration
	withNodes(t, 3, func(f *fixture) {
		a, b := f.newClient("A"), f.newClient("B")
		f.nodes[2].Hang()
		var holders atomic.Int32
		holdForASecond := func(client *quorumClient) {
			waitCtx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			lock, err := client.Lock(waitCtx, "order:1", ttl)
			if !assert.NoError(f, err, "both must acquire within %v", timeout) {
				return
			}
			assert.EqualValues(f, 1, holders.Add(1), "mutual exclusion was violated")
			time.Sleep(time.Second) // virtual time
			holders.Add(-1)
			_ = lock.Unlock(ctx)
		}

		for range rounds {
			// A wins N1 and B wins N2, because each one's request to the other node is delayed.
			aToN2 := a.links[1].DeliverLate(resp.Acquires)
			bToN1 := b.links[0].DeliverLate(resp.Acquires)
			start := f.Now()
			var wg sync.WaitGroup
			wg.Go(func() { holdForASecond(a) })
			wg.Go(func() { holdForASecond(b) })
			quiesce()
			require.True(f, aToN2.Caught() && bToN1.Caught(), "the vote was not split")
			aToN2.Deliver()
			bToN1.Deliver()
			wg.Wait()
			slowest = max(slowest, f.Now()-start)
			time.Sleep(10 * time.Second) // let requests to the hung node time out
		}
	})
	t.Logf("slowest of %d rounds: %v, including 2s of work", rounds, slowest)
}
