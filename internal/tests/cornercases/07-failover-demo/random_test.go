package failover_test

import (
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

// Three clients face lost messages, pauses, clock jumps and restarts of a minority with its data.
// Tokens must be unique, and increase between acquisitions that do not overlap.
func TestRandomFaultsKeepTokensOrdered(t *testing.T) {
	t.Run("lock.go", func(t *testing.T) { testRandomFaults(t, locks.Small07) })
	t.Run("production", func(t *testing.T) { testRandomFaults(t, locks.Production07) })
}

func testRandomFaults(t *testing.T, ch locks.Chapter) {
	seeds := 20
	if testing.Short() {
		seeds = 10
	}
	if sim.RaceDetector {
		seeds = 5
	}
	seeds = max(seeds, testenv.LongRunSize(300))
	type tally struct{ acquired, failed int }
	total := sim.Once(t, func() (total tally) {
		for seed := range seeds {
			acquired, failed := runRandomSchedule(t, ch, uint64(seed))
			total.acquired += acquired
			total.failed += failed
		}
		return total
	})
	t.Logf("%d acquisitions in %d schedules, %d failed", total.acquired, seeds, total.failed)
	require.Greater(t, total.acquired, 5*seeds, "too few acquisitions")
	require.Positive(t, total.failed, "no contention occurred")
}

// acquisition is a successful TryLock.
type acquisition struct {
	started, done time.Duration
	fence         int64
}

func runRandomSchedule(t *testing.T, ch locks.Chapter, seed uint64) (acquired, failed int) {
	random := rand.New(rand.NewPCG(seed, 7))
	var mu sync.Mutex // guards acquisitions and failed
	var acquisitions []acquisition
	timeline.Run(t, func(w *sim.World) {
		if seed%2 == 1 {
			w.StartIn(2030) // The fences then follow the clock.
		}
		f := newFixture(w)
		type actor struct {
			client *sim.Client
			locker locks.Locker
		}
		var actors []actor
		for _, name := range []string{"A", "B", "C"} {
			client := f.connect(name)
			actors = append(actors, actor{client, ch.New(locks.Options{}, f.links...)})
		}
		attempt := func(a actor) {
			started := w.Now()
			lock, err := a.locker.TryLock(ctx, "order:1", ttl)
			mu.Lock()
			if err != nil {
				failed++
			} else {
				acquisitions = append(acquisitions, acquisition{
					started: started, done: w.Now(), fence: locks.FenceOf(lock),
				})
			}
			mu.Unlock()
			if err == nil {
				_ = lock.Unlock(ctx)
			}
		}
		faults := []func(a actor, n *sim.Node){
			func(a actor, _ *sim.Node) {
				a.client.LoseReply(resp.Named("acquire", "settle", "release"), 1+random.IntN(2))
			},
			func(a actor, _ *sim.Node) {
				a.client.LoseRequest(resp.Named("acquire", "settle", "release"), 1)
			},
			func(a actor, _ *sim.Node) { a.client.PauseBefore(settles) },
			func(a actor, _ *sim.Node) { a.client.PauseAfter(resp.Named("acquire")) },
			func(_ actor, n *sim.Node) {
				n.JumpClock(time.Duration(random.IntN(60)) * time.Second)
			},
			func(_ actor, n *sim.Node) { n.Crash() },
		}
		// Each round injects one or two faults, lets one or two clients try, and heals the faults.
		for range 25 {
			minority := random.Perm(5)[:2]
			for range 1 + random.IntN(2) {
				a, n := actors[random.IntN(3)], f.nodes[minority[random.IntN(2)]]
				faults[random.IntN(len(faults))](a, n)
			}
			for _, i := range random.Perm(3)[:1+random.IntN(2)] {
				actors[i].client.Enqueue(func() { attempt(actors[i]) })
				time.Sleep(time.Duration(random.IntN(3000)) * time.Microsecond)
			}
			time.Sleep(time.Duration(random.IntN(20)) * time.Second)
			synctest.Wait()
			for _, a := range actors {
				a.client.Resume()
			}
			for _, n := range minority {
				f.nodes[n].Restart()
			}
			time.Sleep(time.Second)
		}
		time.Sleep(time.Minute)
	})
	requireOrderedTokens(t, seed, acquisitions)
	return len(acquisitions), failed
}

// requireOrderedTokens compares all pairs of acquisitions, which are in order of completion.
func requireOrderedTokens(t *testing.T, seed uint64, acquisitions []acquisition) {
	for i, a := range acquisitions {
		for _, b := range acquisitions[i+1:] {
			require.NotEqual(t, a.fence, b.fence, "seed %d: %+v and %+v", seed, a, b)
			if a.done < b.started {
				require.Less(t, a.fence, b.fence, "seed %d: %+v, then %+v", seed, a, b)
			}
		}
	}
}
