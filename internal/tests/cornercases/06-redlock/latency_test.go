package redlock_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// Acquire, renew, extend and release all return as soon as a quorum has replied.
// Covers Q3 in docs/faults.md.
func TestHungMinorityAddsNoLatency(t *testing.T) {
	withNodes(t, 5, func(f *fixture) {
		client := f.newClient("A")
		f.nodes[4].Hang()
		lock := f.mustAcquire(client)
		require.Less(f, f.Now(), instant)
		f.AdvanceTo(45 * time.Second)
		require.NoError(f, lock.Context().Err())
		require.NoError(f, lock.Extend(ctx, ttl))
		require.NoError(f, lock.Unlock(ctx))
		require.Less(f, f.Now()-45*time.Second, instant)
	})
}

func TestAcquireFailsOnceAQuorumIsBusy(t *testing.T) {
	withNodes(t, 5, func(f *fixture) {
		for _, n := range f.nodes[:3] {
			n.Set(redisKey, otherToken, ttl)
		}
		for _, n := range f.nodes[3:] {
			n.Hang()
		}
		_, err := f.newClient("A").TryLock(ctx, "order:1", ttl)
		require.ErrorIs(f, err, redlock.ErrNotAcquired)
		require.Less(f, f.Now(), instant)
	})
}

// The request timeout applies even without a context deadline, and errors name the hung nodes.
func TestHungMajorityTimesOut(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		lock := f.mustAcquire(client)
		f.AdvanceTo(9 * time.Second)
		f.nodes[1].Hang()
		f.nodes[2].Hang()
		_, err := client.TryLock(ctx, "order:2", ttl)
		require.ErrorContains(f, err, "node 3: no reply within 1s")
		require.Less(f, f.Now(), 10*time.Second+instant)
		<-lock.Context().Done()
		require.ErrorContains(f, context.Cause(lock.Context()), "node 3: ")
	})
}

// A new connection needs several round trips before its first command.
func TestDefaultTimeoutAllowsForNewConnections(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		const roundTrip = 20 * time.Millisecond
		client := f.newClient("A")
		for _, link := range client.links {
			link.Redis().AddHook(sim.DelayRequests(resp.Acquires, 5*roundTrip))
		}
		f.AtEnd(func() { time.Sleep(time.Second) }) // lets the delayed commands finish
		lock, err := client.TryLock(ctx, "order:1", time.Second)
		require.NoError(f, err)
		require.NoError(f, lock.Unlock(ctx))
	})
}

// A short TTL does not shorten the attempt's timeout, so a reply after 4 ms still counts.
func TestShortTTLAllowsForARoundTrip(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		for _, n := range f.nodes {
			n.Hang()
		}
		poll := startCall(func() error {
			lock, err := client.TryLock(ctx, "order:1", 60*time.Millisecond)
			if err == nil {
				err = lock.Unlock(ctx)
			}
			return err
		})
		f.AdvanceTo(4 * time.Millisecond)
		for _, n := range f.nodes {
			n.Resume()
		}
		done, err := poll()
		require.True(f, done)
		require.NoError(f, err)
	})
}

// While an attempt waits for a hung node, the keys that it holds block every other client. Only the
// first one waits long, whatever the request timeout.
func TestSplitVoteGivesUpQuickly(t *testing.T) {
	for _, requestTimeout := range []time.Duration{0, 2 * time.Second} {
		withNodes(t, 3, func(f *fixture) {
			client := f.newClient("A", redlock.WithRequestTimeout(requestTimeout))
			f.nodes[1].Set(redisKey, otherToken, ttl)
			f.nodes[2].Hang()
			for _, want := range []time.Duration{500 * time.Millisecond, 50 * time.Millisecond} {
				start := time.Now()
				_, err := client.TryLock(ctx, "order:1", ttl)
				require.ErrorIs(f, err, redlock.ErrNotAcquired)
				require.InDelta(f, want, time.Since(start), float64(instant))
			}
		})
	}
}

// N1 has a leftover key, so the lock is free only with the vote of the distant N3.
func TestSplitVoteWaitsForADistantNode(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		client.links[2].Redis().AddHook(sim.DelayRequests(resp.Acquires, 200*time.Millisecond))
		f.nodes[0].Set(redisKey, otherToken, ttl)
		for range 5 {
			require.NoError(f, f.mustAcquire(client).Unlock(ctx))
		}
	})
}

// The distant N3 is busy at first. That is a reply too, so the next split vote waits for it again.
func TestSplitVoteWaitsForANodeThatWasBusy(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		client.links[2].Redis().AddHook(sim.DelayRequests(resp.Acquires, 200*time.Millisecond))
		f.nodes[0].Set(redisKey, otherToken, ttl)
		f.nodes[2].Set(redisKey, otherToken, time.Second)
		_, err := client.TryLock(ctx, "order:1", ttl)
		require.ErrorIs(f, err, redlock.ErrNotAcquired)

		f.AdvanceTo(2 * time.Second)
		f.mustAcquire(client)
	})
}

// An outage long ago does not make N3 count as a node that has stopped replying.
func TestSplitVoteForgetsAnOldOutage(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		client.links[2].Redis().AddHook(sim.DelayRequests(resp.Acquires, 200*time.Millisecond))
		f.nodes[2].Crash()
		require.NoError(f, f.mustAcquire(client).Unlock(ctx))
		f.AdvanceTo(5 * time.Second)
		f.nodes[2].Restart()

		f.AdvanceTo(time.Minute)
		f.nodes[0].Set(redisKey, otherToken, ttl)
		f.mustAcquire(client)
	})
}

// N3 grants a failed attempt, and rejects the rollback. Later attempts do not wait for its retries.
func TestQueuedRollbackDoesNotBlockItsNode(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A", redlock.WithBackoff(time.Minute, time.Minute))
		f.nodes[0].Set(redisKey, otherToken, ttl)
		f.nodes[1].Set(redisKey, otherToken, time.Second)
		client.links[2].LoseRequest(resp.Releases, 8)
		_, err := client.TryLock(ctx, "order:1", time.Second)
		require.ErrorIs(f, err, redlock.ErrNotAcquired)

		f.AdvanceTo(5 * time.Second)
		f.mustAcquire(client)
	})
}

// A slow node skips acquisitions that were released before their turn, so no backlog builds up.
func TestSlowNodeCatchesUp(t *testing.T) {
	history := withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		client.links[2].Redis().AddHook(sim.DelayRequests(resp.Releases, 20*time.Millisecond))
		f.AtEnd(func() { time.Sleep(time.Second) }) // lets the delayed commands finish
		for range 50 {
			require.NoError(f, f.mustAcquire(client).Unlock(ctx))
		}
		lock := f.mustAcquire(client)
		f.AdvanceTo(50 * time.Millisecond)
		require.Equal(f, lock.Token(), f.nodes[2].Value(redisKey))
	})
	require.Len(t, commandTimes(history, "N3", "acquire"), 2, "only the first and the last")
}

// N3 keeps replying to the client's other calls, but always too late to decide a split vote.
// Covers Q3 in docs/faults.md.
func TestSplitVoteDoesNotWaitForANodeThatIsAlwaysLate(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		var latency atomic.Int64
		client.links[2].Redis().AddHook(sim.OnRequest(resp.Acquires, func() {
			time.Sleep(time.Duration(latency.Load()))
		}))
		f.AtEnd(func() { time.Sleep(time.Second) }) // lets the delayed commands finish
		f.nodes[0].Set(redisKey, otherToken, ttl)
		lockOtherNames := func() {
			for i := range 20 {
				noWork := func(context.Context) error { return nil }
				require.NoError(f, client.Do(ctx, fmt.Sprint("other:", i), ttl, noWork))
				time.Sleep(100 * time.Millisecond)
			}
		}

		latency.Store(int64(600 * time.Millisecond))
		lockOtherNames()
		start := time.Now()
		_, err := client.TryLock(ctx, "order:1", ttl)
		require.ErrorIs(f, err, redlock.ErrNotAcquired)
		require.InDelta(f, 50*time.Millisecond, time.Since(start), float64(instant))

		// Once it replies in time again, it is worth waiting for.
		latency.Store(int64(200 * time.Millisecond))
		lockOtherNames()
		f.mustAcquire(client)
	})
}

// N2 has a key, so an attempt needs the vote of N3, which takes 300 ms. If that key looks like a
// competing attempt's, Lock rolls back and retries instead of keeping every client out meanwhile.
// Covers Q3 in docs/faults.md.
func TestLockRetriesInsteadOfWaitingForASlowNode(t *testing.T) {
	const slow, fast = 300 * time.Millisecond, 50 * time.Millisecond
	for name, tc := range map[string]struct {
		keyTTL        time.Duration
		quorumLatency time.Duration
		options       []redlock.Option
		timeout       time.Duration
		wantWait      time.Duration
	}{
		"a competing attempt": {keyTTL: ttl, wantWait: fast},
		"a leftover key":      {keyTTL: ttl - time.Second, wantWait: slow},
		"another TTL":         {keyTTL: 2 * ttl, wantWait: slow},
		"no TTL":              {keyTTL: noTTL, wantWait: slow},
		"all nodes far away":  {keyTTL: ttl, quorumLatency: 110 * time.Millisecond, wantWait: slow},
		"a distant deadline":  {keyTTL: ttl, timeout: time.Minute, wantWait: fast},
		"a close deadline":    {keyTTL: ttl, timeout: 1900 * time.Millisecond, wantWait: slow},
		"no time to retry": {
			keyTTL: ttl, options: []redlock.Option{redlock.WithMaxWait(0)}, wantWait: slow,
		},
	} {
		t.Run(name, func(t *testing.T) {
			withNodes(t, 3, func(f *fixture) {
				client := f.newClient("A", tc.options...)
				client.links[1].Redis().AddHook(sim.DelayRequests(resp.Acquires, tc.quorumLatency))
				client.links[2].Redis().AddHook(sim.DelayRequests(resp.Acquires, slow))
				f.AtEnd(func() { time.Sleep(time.Second) }) // lets the delayed commands finish
				f.nodes[1].Set(redisKey, otherToken, tc.keyTTL)

				ctx := ctx
				if tc.timeout > 0 {
					var cancel context.CancelFunc
					ctx, cancel = context.WithTimeout(ctx, tc.timeout)
					defer cancel()
				}
				noWork := func(context.Context) error { return nil }
				require.NoError(f, client.Do(ctx, "order:1", ttl, noWork))
				firstRelease := commandTimes(f.History(), "N1", "release")[0]
				require.InDelta(f, tc.wantWait, firstRelease, float64(instant))
			})
		})
	}
}

// Lock mistakes a new leftover key for a competing attempt's, and gives up on the distant N3. Its
// next attempts queue behind that acquire and its release, and must still get N3's vote.
func TestLockOutvotesARecentLeftover(t *testing.T) {
	for _, roundTrip := range []time.Duration{100, 200, 300, 400, 450} {
		withNodes(t, 3, func(f *fixture) {
			client := f.newClient("A")
			client.links[2].Redis().AddHook(sim.Delay(roundTrip * time.Millisecond))
			require.NoError(f, client.links[2].Redis().Ping(ctx).Err())
			f.AtEnd(func() { time.Sleep(time.Second) }) // lets the delayed commands finish
			f.nodes[0].Set(redisKey, otherToken, ttl)

			ctx, cancel := context.WithTimeout(ctx, 2100*time.Millisecond)
			defer cancel()
			lock, err := client.Lock(ctx, "order:1", ttl)
			require.NoError(f, err, "at %d ms", roundTrip)
			require.NoError(f, lock.Unlock(context.WithoutCancel(ctx)))
		})
	}
}
