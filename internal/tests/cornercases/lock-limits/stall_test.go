package limits_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

func TestBriefStallOfEveryNodeFailsNoCall(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		for _, open := range []int{1, poolSize} {
			t.Run(fmt.Sprintf("%d nodes, %d connections open", nodes, open), func(t *testing.T) {
				forEach(t, chapters(6, 7), func(f *fixture) {
					f.Locker = f.chapter.New(locks.Options{}, f.rdbs[:nodes]...)
					f.openConnections(open)
					failed, left := f.callDuringStall(600*ms, f.Nodes()...)
					assert.Zero(f, failed, "calls that failed")
					assert.Zero(f, left, "keys without a holder")
				}, smallPool, roundTrip(ms))
			})
		}
	}
}

// The 250 ms must not start at the second reply, because two of five nodes are no majority.
func TestBriefStallOfThreeOfFiveNodesFailsNoCall(t *testing.T) {
	forEach(t, chapters(6, 7), func(f *fixture) {
		f.growTo(5)
		for _, node := range f.Nodes()[2:] {
			node.Hang()
			time.AfterFunc(600*ms, node.Resume)
		}
		assert.NoError(f, f.Do(ctx, name, ttl, nothing))
	})
}

// The acquires fill the pool, so a rollback is sent only if the stall ends before its timeout.
func TestLongStallOfEveryNodeLeavesLocksBusy(t *testing.T) {
	for stall, wantLeft := range map[time.Duration]int{1900 * ms: 0, 2100 * ms: 3 * poolSize} {
		t.Run(stall.String(), func(t *testing.T) {
			forEach(t, chapters(6, 7), func(f *fixture) {
				f.openConnections(poolSize)
				failed, left := f.callDuringStall(stall, f.Nodes()...)
				assert.Positive(f, failed, "calls that failed")
				assert.Equal(f, wantLeft, left, "keys without a holder")
			}, smallPool, roundTrip(ms))
		})
	}
}

// callDuringStall hangs the nodes for d, and meanwhile starts 100 calls a second, each on its own
// name. It counts the calls that fail, and the keys that are left on all nodes, long before the TTL.
func (f *fixture) callDuringStall(d time.Duration, nodes ...*sim.Node) (failed, left int) {
	const interval = 10 * ms
	for _, node := range nodes {
		node.Hang()
	}
	var calls sync.WaitGroup
	var failures atomic.Int64
	count := int(d / interval)
	for i := range count {
		calls.Go(func() {
			if err := f.Do(ctx, fmt.Sprint(i), ttl, nothing); err != nil {
				failures.Add(1)
			}
		})
		time.Sleep(interval)
	}
	for _, node := range nodes {
		node.Resume()
	}
	calls.Wait()

	time.Sleep(time.Second) // for any command that is still in flight
	for i := range count {
		for _, node := range nodes {
			if node.TTL(fmt.Sprint("lock:", i)) != 0 {
				left++
			}
		}
	}
	return int(failures.Load()), left
}

// The attempt and its rollback each wait a second, although the caller's deadline has passed.
func TestSilentMajorityFailsAnAcquireAfterTwoSeconds(t *testing.T) {
	forEach(t, chapters(6, 7), func(f *fixture) {
		f.Nodes()[1].Hang()
		f.Nodes()[2].Hang()
		assert.ErrorContains(f, f.Do(f.timeout(100*ms), name, ttl, f.mustNotRun), "no quorum")
		assert.Equal(f, 2*time.Second, f.Now().Round(ms))
	})
}

// N3 hangs. Its 250 ms start when N2 completes the majority, and end with the round's second.
func TestHungNodeGets250msAfterTheMajority(t *testing.T) {
	for majority, round := range map[time.Duration]time.Duration{
		0:        250 * ms,
		600 * ms: 850 * ms,
		900 * ms: time.Second,
	} {
		t.Run(majority.String(), func(t *testing.T) {
			forEach(t, chapters(6, 7), func(f *fixture) {
				lock := f.mustLock()
				f.rdbs[1].AddHook(sim.Delay(majority))
				f.Nodes()[2].Hang()
				start := time.Now()
				assert.NoError(f, lock.Unlock(ctx))
				assert.Equal(f, round, time.Since(start).Round(ms))
			})
		})
	}
}

// N1's error comes first, but the majority is complete only when the slow N2 has replied.
func TestFailedNodeDoesNotCountTowardsTheMajority(t *testing.T) {
	forEach(t, chapters(6, 7), func(f *fixture) {
		lock := f.mustLock()
		f.Nodes()[0].FailCommands("ERR out of order")
		f.rdbs[1].AddHook(sim.Delay(600 * ms))
		assert.NoError(f, lock.Unlock(ctx))
	})
}

// The renewal is sent at a third of the TTL, and waits a second for its replies.
func TestSilentRenewalOnAQuorumUsesUpAShortLease(t *testing.T) {
	forEach(t, chapters(6, 7), func(f *fixture) {
		f.silence(resp.Extends, 3)
		assert.ErrorIs(f, f.Do(ctx, name, 1600*ms, workForAMinute), f.chapter.ErrLockLost)
	})
}
