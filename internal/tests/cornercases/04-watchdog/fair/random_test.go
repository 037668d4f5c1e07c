package fair_test

import (
	"context"
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

// Five clients compete under random crashes, partitions and message loss. Every run must keep
// mutual exclusion, FIFO order among the reachable waiters, and prompt handoffs.
//
// A seed fixes the workload and the faults, but not the lock's jitter or the order of simultaneous
// events. So a failure may not recur with the same seed: repeat the test with -count.
func TestRandomFaultsKeepFairness(t *testing.T) {
	for seed := range max(20, testenv.LongRunSize(600)) {
		rng := rand.New(rand.NewPCG(uint64(seed), 0))
		history := timeline.Run(t, func(w *sim.World) { runRandomScenario(w, rng) })

		finding := sim.Check(history)
		allowed := []sim.Verdict{sim.Safe, sim.Stuck} // a crashed holder blocks others for a TTL
		require.Contains(t, allowed, finding.Verdict, "seed %d: %s", seed, finding.Why)
		assert.Empty(t, checkFairness(history), "seed %d", seed)
	}
}

func runRandomScenario(w *sim.World, rng *rand.Rand) {
	node := w.AddNode("Redis")
	for _, name := range []string{"A", "B", "C", "D", "E"} {
		// Waiting for a pooled connection would leak a go-redis timer into the next run.
		c := w.AddClient(name, node, func(o *redis.Options) { o.PoolSize = 100 })
		scheduleWork(w, c, rng)
		scheduleFaults(c, rng)
	}
	publishStaleWakeups(w, rng)
	w.AdvanceTo(time.Minute)
}

func randomDuration(rng *rand.Rand, limit time.Duration) time.Duration {
	return time.Duration(rng.Int64N(int64(limit)))
}

// scheduleWork makes the client compete for the lock six times, one after another.
func scheduleWork(w *sim.World, c *sim.Client, rng *rand.Rand) {
	locker := fair.New(c.Redis())
	record := func(e sim.Event) {
		e.Client = c.Name()
		e.Key = redisKey
		w.Record(e)
	}
	for range 6 {
		idle := randomDuration(rng, 3*time.Second)
		timeout := time.Second + randomDuration(rng, 20*time.Second)
		work := randomDuration(rng, 4*time.Second)
		c.Enqueue(func() {
			time.Sleep(idle) // virtual
			record(sim.Event{Kind: sim.Call, Text: "Lock", TTL: timeout})
			waitCtx, cancel := context.WithTimeout(ctx, timeout)
			lock, err := locker.Lock(waitCtx, "order:1", 5*time.Second)
			cancel()
			if err != nil {
				record(sim.Event{Kind: sim.Return, Outcome: sim.Failed, Text: sim.Busy})
				return
			}

			record(sim.Event{Kind: sim.Enter})
			select {
			case <-time.After(work):
			case <-lock.Context().Done():
			}
			record(sim.Event{Kind: sim.Leave})
			_ = lock.Unlock(ctx)
		})
	}
}

// scheduleFaults gives the client up to two faults in the first 30 seconds.
func scheduleFaults(c *sim.Client, rng *rand.Rand) {
	faults := []func(){
		c.Crash,
		func() { c.LoseReply(resp.Named("acquire", "release"), 1) },
		func() { c.LoseRequest(resp.Named("acquire", "release"), 1) },
		func() {
			c.Partition()
			time.AfterFunc(300*time.Millisecond, c.Heal)
		},
		func() { c.LoseReply(resp.Extends, 1) },
		func() { c.LoseMessages(1) },
	}
	for range rng.IntN(3) {
		time.AfterFunc(randomDuration(rng, 30*time.Second), faults[rng.IntN(len(faults))])
	}
}

// publishStaleWakeups keeps sending the waiters messages that refer to their earlier polls.
func publishStaleWakeups(w *sim.World, rng *rand.Rand) {
	rdb := w.AddClient("X", w.Nodes()[0]).Redis()
	lastSeen := map[string]string{}
	for range 100 {
		w.AdvanceTo(w.Now() + randomDuration(rng, time.Second/2) + 1)
		entries := rdb.HGetAll(ctx, entriesKey).Val()
		for id, stale := range lastSeen {
			if current, queued := entries[id]; queued && current != stale {
				publishWakeup(rdb, id, stale)
			}
		}
		maps.Copy(lastSeen, entries)
	}
}
