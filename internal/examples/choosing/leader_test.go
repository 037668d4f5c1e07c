package choosing

import (
	"context"
	"io"
	"log"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// leaderBackoff is the setting that docs/choosing.md recommends.
var leaderBackoff = watchdog.WithBackoff(10*time.Millisecond, 5*time.Second)

// A partitioned leader steps down before its successor starts, and does not displace it later.
func TestOneLeaderAtATime(t *testing.T) {
	var mu sync.Mutex
	var events []string
	record := func(event string) {
		mu.Lock()
		defer mu.Unlock()
		events = append(events, event)
	}

	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		ctx, cancel := context.WithCancel(ctx)
		startCandidate := func(name string) *sim.Client {
			client := w.AddClient(name, node)
			client.Enqueue(func() {
				lead(ctx, watchdog.New(client.Redis()), "leader", func(ctx context.Context) error {
					record(name + " leads")
					<-ctx.Done()
					record(name + " stops")
					return nil
				})
			})
			return client
		}

		a := startCandidate("A")
		w.AdvanceTo(time.Second)
		startCandidate("B")
		w.AdvanceTo(time.Minute)
		a.Partition()
		w.AdvanceTo(time.Minute + 16*time.Second)
		record("partition heals")
		a.Heal()
		w.AdvanceTo(2 * time.Minute)
		cancel()
		w.AdvanceTo(3 * time.Minute)
	})
	assert.Equal(t, []string{"A leads", "A stops", "B leads", "partition heals", "B stops"}, events)
}

// Two processes campaign for the same two jobs. Each job must run in exactly one of them.
func TestEachNameHasItsOwnLeader(t *testing.T) {
	defer log.SetOutput(log.Writer())
	log.SetOutput(io.Discard)
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		ctx, cancel := context.WithCancel(ctx)
		started := make(chan string, 10)
		var candidates sync.WaitGroup
		for _, process := range []string{"A", "B"} {
			locker := watchdog.New(w.AddClient(process, node).Redis(), leaderBackoff)
			for _, name := range []string{"leader", "billing"} {
				candidates.Go(func() {
					lead(ctx, locker, name, func(ctx context.Context) error {
						started <- name
						<-ctx.Done()
						return nil
					})
				})
			}
		}
		w.AdvanceTo(time.Minute)

		var running []string
		for len(started) > 0 {
			running = append(running, <-started)
		}
		assert.ElementsMatch(w, []string{"leader", "billing"}, running)
		assert.NotEmpty(w, node.Value("lock:leader"))
		cancel()
		candidates.Wait()
	})
}

// Each term ends in an error. With the page's backoff, the standby must get the next one.
func TestFailingLeaderIsReplaced(t *testing.T) {
	defer log.SetOutput(log.Writer())
	log.SetOutput(io.Discard)
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		ctx, cancel := context.WithTimeout(ctx, 40*time.Minute)
		defer cancel()
		terms := make(chan string, 200)
		var candidates sync.WaitGroup
		for _, name := range []string{"A", "B"} {
			rdb := w.AddClient(name, node).Redis()
			locker := watchdog.New(rdb, leaderBackoff)
			candidates.Go(func() {
				lead(ctx, locker, "leader", func(context.Context) error {
					terms <- name
					time.Sleep(20 * time.Second)
					return assert.AnError
				})
			})
		}
		candidates.Wait()

		require.Greater(w, len(terms), 80)
		for previous := ""; len(terms) > 0; {
			leader := <-terms
			require.NotEqual(w, previous, leader, "the failing leader was elected again")
			previous = leader
		}
	})
}

// The backoff also spaces Unlock's retries, so its initial delay must be short.
func TestLeaderReleasesSoonAfterABriefOutage(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		locker := watchdog.New(w.AddClient("A", node).Redis(), leaderBackoff)
		err := locker.Do(ctx, "leader", ttl, func(context.Context) error {
			node.FailCommands("LOADING Redis is loading the dataset in memory")
			time.AfterFunc(100*time.Millisecond, node.Recover)
			return nil
		})
		assert.NoError(t, err)
		assert.Less(t, w.Now(), 500*time.Millisecond)
	})
}
