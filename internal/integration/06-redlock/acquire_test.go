package redlock_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock"
	"example.com/redislock/internal/resp"
	"example.com/redislock/internal/sim"
)

// With one to six nodes, a majority is necessary and sufficient. Minority grants are rolled back.
func TestAcquireNeedsQuorum(t *testing.T) {
	for n := 1; n <= 6; n++ {
		quorum := n/2 + 1
		t.Run(fmt.Sprintf("%d nodes", n), func(t *testing.T) {
			withNodes(t, n, func(f *fixture) {
				client := f.newClient("A")
				lock := f.mustAcquire(client)
				f.At(time.Second)
				for _, node := range f.nodes {
					require.Equal(f, lock.Token(), node.Value(redisKey))
				}
				require.NoError(f, lock.Unlock(ctx))
				f.At(2 * time.Second)
				f.requireNoKeys()
				for _, dead := range f.nodes[quorum:] {
					dead.Crash()
				}
				lock = f.mustAcquire(client)
				require.NoError(f, lock.Unlock(ctx))
				f.At(10 * time.Second)
				f.nodes[quorum-1].Crash()
				_, err := client.TryLock(ctx, "order:1", ttl)
				require.Error(f, err)
				require.NotErrorIs(f, err, redlock.ErrNotAcquired)
				require.Equal(f, n-quorum+1, strings.Count(err.Error(), "node "), err)
				for i := quorum - 1; i < n; i++ {
					require.ErrorContains(f, err,
						fmt.Sprintf("node %d: dial sim: connection refused", i+1))
				}
				f.At(20 * time.Second)
				for _, node := range f.nodes[:quorum-1] {
					require.Empty(f, node.Value(redisKey))
				}
			})
		})
	}
}

// By default go-redis dials five times, which delays the error.
func TestAcquireReportsRefusedConnections(t *testing.T) {
	for dials, tc := range map[int]struct {
		wantErr string
		after   time.Duration
	}{
		0: {"dial sim: connection refused", 400 * time.Millisecond},
		1: {"dial sim: connection refused", 0},
	} {
		t.Run(fmt.Sprint("DialerRetries=", dials), func(t *testing.T) {
			withNodes(t, 3, func(f *fixture) {
				nodes := f.redisClients(func(o *redis.Options) { o.DialerRetries = dials })
				locker, err := redlock.New(nodes)
				require.NoError(f, err)
				f.nodes[1].Crash()
				f.nodes[2].Crash()
				_, err = locker.TryLock(ctx, "order:1", ttl)
				require.ErrorContains(f, err, "node 2: "+tc.wantErr)
				require.ErrorContains(f, err, "node 3: "+tc.wantErr)
				require.WithinRange(f, time.Now(), f.start.Add(tc.after),
					f.start.Add(tc.after+instant))
				f.At(time.Minute)
				f.requireNoKeys()
			})
		})
	}
}

// The lock is reported busy only if the nodes that did not reply are too few to form a quorum.
func TestBusyVersusUnknownOutcome(t *testing.T) {
	for name, tc := range map[string]struct {
		hang     int
		wantBusy bool
	}{
		"the hung nodes are a quorum": {2, false},
		"the hung node is a minority": {1, true},
	} {
		t.Run(name, func(t *testing.T) {
			withNodes(t, 3, func(f *fixture) {
				f.nodes[0].Set(redisKey, otherToken, ttl)
				for _, n := range f.nodes[1:][:tc.hang] {
					n.Hang()
				}
				_, err := f.newClient("A").TryLock(ctx, "order:1", ttl)
				require.Error(f, err)
				require.Equal(f, tc.wantBusy, errors.Is(err, redlock.ErrNotAcquired), err)
			})
		})
	}
}

func TestCancelAfterAcquireKeepsLateGrants(t *testing.T) {
	withNodes(t, 5, func(f *fixture) {
		client := f.newClient("A")
		client.links[4].Redis().AddHook(sim.Delay(instant))
		ctx, cancel := context.WithCancel(ctx)
		lock, err := client.TryLock(ctx, "order:1", ttl)
		cancel()
		require.NoError(f, err)
		f.At(time.Second)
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
		f.At(time.Second)
		release := client.links[2].DeliverLate(resp.Releases)
		require.NoError(f, first.Unlock(ctx))

		second := f.mustAcquire(client)
		f.At(1020 * time.Millisecond)
		release.Deliver()
		f.At(2 * time.Second)
		for _, node := range f.nodes {
			require.Equal(f, second.Token(), node.Value(redisKey))
		}
	})
}

// With one node hung, two clients each win one vote. Both must eventually acquire the lock.
// Covers Q7 in docs/faults.md.
func TestSplitVotesResolve(t *testing.T) {
	rounds, timeout := 200, 10*time.Second
	if sim.RaceDetector {
		rounds = 10
	}
	splits, slowest := 0, time.Duration(0)
	withNodes(t, 3, func(f *fixture) {
		clients := []*quorumClient{f.newClient("A"), f.newClient("B")}
		f.nodes[2].Hang()
		for range rounds {
			late := []*sim.Late{
				clients[0].links[1].DeliverLate(resp.Acquires),
				clients[1].links[0].DeliverLate(resp.Acquires),
			}
			waitCtx, cancel := context.WithTimeout(ctx, timeout)
			var holders, got int
			var mu sync.Mutex
			var wg sync.WaitGroup
			began := f.Now()
			for _, client := range clients {
				wg.Go(func() {
					lock, err := client.Lock(waitCtx, "order:1", ttl)
					if err != nil {
						return
					}
					mu.Lock()
					got++
					holders++
					if holders > 1 {
						f.Errorf("two holders")
					}
					mu.Unlock()
					time.Sleep(time.Second)
					mu.Lock()
					holders--
					mu.Unlock()
					_ = lock.Unlock(ctx)
				})
			}
			quiesce()
			if late[0].Caught() && late[1].Caught() {
				splits++
				late[0].Deliver()
				late[1].Deliver()
			}
			wg.Wait()
			cancel()
			require.Equal(f, 2, got, "both must acquire within %v", timeout)
			slowest = max(slowest, f.Now()-began)
			time.Sleep(10 * time.Second) // let requests to the hung node time out
		}
	})
	require.Equal(t, rounds, splits)
	t.Logf("slowest of %d rounds: %v, including 2s of work", rounds, slowest)
}
