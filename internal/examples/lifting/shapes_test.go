package lifting

import (
	"context"
	"io"
	"log"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	lock "example.com/redislock/04-watchdog"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

type workFunc = func(context.Context) error

// A shape is one way to run work under a lock.
type shape struct {
	key string
	run func(context.Context, *redis.Client, workFunc) error
}

var shapes = map[string]shape{
	"skip if busy": {"lock:report", skipIfBusy},
	"bounded wait": {"lock:order:1", waitBriefly},
	"pair": {"lock:order:1", func(ctx context.Context, rdb *redis.Client, work workFunc) error {
		return withMutex(ctx, redisMutex{rdb}, work)
	}},
}

// simulate runs test in virtual time, with a client of one Redis.
func simulate(t *testing.T, test func(*sim.World, *sim.Node, *redis.Client)) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		test(w, node, w.AddClient("A", node).Redis().(*redis.Client))
	})
}

// workFor returns work that takes d, unless its context is cancelled first.
func workFor(d time.Duration) workFunc {
	return func(ctx context.Context) error {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(d):
			return nil
		}
	}
}

func TestShapes(t *testing.T) {
	for name, s := range shapes {
		t.Run(name+"/long work keeps the lock", func(t *testing.T) {
			simulate(t, func(w *sim.World, node *sim.Node, rdb *redis.Client) {
				assert.NoError(w, s.run(context.Background(), rdb, workFor(2*time.Minute)))
				assert.Equal(w, 2*time.Minute, w.Now().Round(time.Second))
				assert.Empty(w, node.Value(s.key))
			})
		})
		t.Run(name+"/a shutdown cancels the work", func(t *testing.T) {
			simulate(t, func(w *sim.World, node *sim.Node, rdb *redis.Client) {
				ctx, shutDown := context.WithCancel(context.Background())
				time.AfterFunc(5*time.Second, shutDown)
				err := s.run(ctx, rdb, workFor(time.Minute))
				assert.ErrorIs(w, err, context.Canceled)
				assert.NotErrorIs(w, err, lock.ErrLost)
				assert.Empty(w, node.Value(s.key))
			})
		})
		t.Run(name+"/a loss cancels the work and is returned", func(t *testing.T) {
			simulate(t, func(w *sim.World, node *sim.Node, rdb *redis.Client) {
				err := s.run(context.Background(), rdb, func(ctx context.Context) error {
					node.Delete(s.key)
					assert.Error(w, workFor(time.Minute)(ctx))
					return nil
				})
				assert.ErrorIs(w, err, lock.ErrLost)
			})
		})
		t.Run(name+"/an outage is an error", func(t *testing.T) {
			simulate(t, func(w *sim.World, node *sim.Node, rdb *redis.Client) {
				node.FailCommands("ERR out of order")
				assert.ErrorContains(w, s.run(context.Background(), rdb, mustNotRun(w)), "out of order")
			})
		})
	}
}

func mustNotRun(w *sim.World) workFunc {
	return func(context.Context) error {
		w.Errorf("the work ran")
		return nil
	}
}

func TestShapesOnABusyLock(t *testing.T) {
	simulate(t, func(w *sim.World, _ *sim.Node, rdb *redis.Client) {
		ctx := context.Background()
		require.NoError(w, rdb.MSet(ctx, "lock:report", "B", "lock:order:1", "B").Err())

		assert.NoError(w, skipIfBusy(ctx, rdb, mustNotRun(w)))
		assert.Zero(w, w.Now().Round(time.Second))

		assert.ErrorIs(w, waitBriefly(ctx, rdb, mustNotRun(w)), lock.ErrBusy)
		assert.Equal(w, 2*time.Second, w.Now().Round(time.Second))

		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		assert.ErrorIs(w, withMutex(ctx, redisMutex{rdb}, mustNotRun(w)), lock.ErrBusy)
	})
}

// The leader is partitioned, and must step down before the standby takes over.
func TestLeaderStepsDownAndReportsTheLoss(t *testing.T) {
	var logged strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		a, b := w.AddClient("A", node), w.AddClient("B", node)
		ctx, shutDown := context.WithCancel(context.Background())
		events := make(chan string, 10)
		var candidates sync.WaitGroup
		for _, c := range []*sim.Client{a, b} {
			candidates.Go(func() {
				lead(ctx, c.Redis().(*redis.Client), "leader", func(ctx context.Context) error {
					events <- c.Name() + " leads"
					<-ctx.Done()
					events <- c.Name() + " stops"
					return nil
				})
			})
			time.Sleep(time.Minute)
		}
		a.Partition()
		time.Sleep(time.Minute)
		shutDown()
		candidates.Wait()

		close(events)
		var order []string
		for event := range events {
			order = append(order, event)
		}
		assert.Equal(w, []string{"A leads", "A stops", "B leads", "B stops"}, order)
		assert.Empty(w, node.Value("lock:leader"))
	})
	assert.Equal(t, 1, strings.Count(logged.String(), "ERROR leadership lost"), logged.String())
}

// Each of two jobs has two candidates, and must run in exactly one of them.
func TestEachNameHasItsOwnLeader(t *testing.T) {
	simulate(t, func(w *sim.World, node *sim.Node, rdb *redis.Client) {
		ctx, shutDown := context.WithCancel(context.Background())
		started := make(chan string, 10)
		var candidates sync.WaitGroup
		for _, name := range []string{"leader", "billing", "leader", "billing"} {
			candidates.Go(func() {
				lead(ctx, rdb, name, func(ctx context.Context) error {
					started <- name
					<-ctx.Done()
					return nil
				})
			})
		}
		w.AdvanceTo(time.Minute)

		var running []string
		for len(started) > 0 {
			running = append(running, <-started)
		}
		assert.ElementsMatch(w, []string{"leader", "billing"}, running)
		assert.NotEmpty(w, node.Value("lock:leader"))
		shutDown()
		candidates.Wait()
	})
}

// Each term ends in an error, and the leader must then let the standby have a turn.
func TestFailingLeaderIsReplaced(t *testing.T) {
	defer log.SetOutput(log.Writer())
	log.SetOutput(io.Discard)
	simulate(t, func(w *sim.World, _ *sim.Node, rdb *redis.Client) {
		ctx, shutDown := context.WithTimeout(context.Background(), 10*time.Minute)
		defer shutDown()
		terms := make(chan string, 100)
		var candidates sync.WaitGroup
		for _, name := range []string{"A", "B"} {
			candidates.Go(func() {
				lead(ctx, rdb, "leader", func(context.Context) error {
					terms <- name
					time.Sleep(20 * time.Second)
					return assert.AnError
				})
			})
		}
		candidates.Wait()

		require.Greater(w, len(terms), 20)
		for previous := ""; len(terms) > 0; {
			leader := <-terms
			require.NotEqual(w, previous, leader, "the failing leader was elected again")
			previous = leader
		}
	})
}

// The caller's deadline passes while a successful acquire is in flight. There are several calls,
// because a cancellation from another goroutine can happen to arrive in time.
func TestPairCancelsTheWorkAfterALateAcquire(t *testing.T) {
	simulate(t, func(w *sim.World, node *sim.Node, rdb *redis.Client) {
		for range 20 {
			require.NoError(w, rdb.Ping(context.Background()).Err()) // opens the connection
			node.Hang()
			time.AfterFunc(2*time.Second, node.Resume)
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			defer cancel()

			workCtx, unlock, err := redisMutex{rdb}.Lock(ctx, "order:1")
			require.NoError(w, err)
			assert.ErrorIs(w, context.Cause(workCtx), context.DeadlineExceeded)
			require.NoError(w, unlock())
		}
	})
}

// The outer lock is lost. The inner work must be able to tell that from a shutdown.
func TestNestedPairPassesOnTheLoss(t *testing.T) {
	simulate(t, func(w *sim.World, node *sim.Node, rdb *redis.Client) {
		m := redisMutex{rdb}
		outerCtx, unlockOuter, err := m.Lock(context.Background(), "customer:1")
		require.NoError(w, err)
		err = withMutex(outerCtx, m, func(ctx context.Context) error {
			node.Delete("lock:customer:1")
			assert.Error(w, workFor(time.Minute)(ctx))
			assert.ErrorIs(w, context.Cause(ctx), lock.ErrLost)
			return nil
		})
		assert.NoError(w, err, "the inner lock was held throughout")
		assert.ErrorIs(w, unlockOuter(), lock.ErrLost)
	})
}

// After a loss, the old holder's Unlock must not find a local successor's lease.
func TestUnlockByNameRefusesASecondLocalHolder(t *testing.T) {
	simulate(t, func(w *sim.World, node *sim.Node, rdb *redis.Client) {
		ctx, named := context.Background(), &namedLocks{rdb: rdb}
		require.NoError(w, named.TryLock(ctx, "order:1"))
		node.Delete("lock:order:1")

		assert.ErrorIs(w, named.TryLock(ctx, "order:1"), lock.ErrBusy)
		assert.Empty(w, node.Value("lock:order:1"), "the refused lease is released")
		assert.ErrorIs(w, named.Unlock(ctx, "order:1"), lock.ErrLost)

		require.NoError(w, named.TryLock(ctx, "order:1"))
		assert.NoError(w, named.Unlock(ctx, "order:1"))
		assert.ErrorIs(w, named.Unlock(ctx, "order:1"), lock.ErrLost)
	})
}

// Two processes have an hourly timer, which fires up to 20 ms late. One of them runs each hour.
func TestMarkerSuitsAnHourlyTimer(t *testing.T) {
	simulate(t, func(w *sim.World, _ *sim.Node, rdb *redis.Client) {
		random := rand.New(rand.NewPCG(1, 2))
		for hour := range 240 {
			late := time.Duration(random.Int64N(int64(20 * time.Millisecond)))
			w.AdvanceTo(time.Duration(hour)*time.Hour + late)
			first, err := oncePerHour(context.Background(), rdb)
			require.NoError(w, err)
			require.True(w, first, "hour %d", hour)

			time.Sleep(4 * time.Minute) // The other process's timer is this much behind.
			first, err = oncePerHour(context.Background(), rdb)
			require.NoError(w, err)
			require.False(w, first, "hour %d", hour)
		}
	})
}

func TestMarkerOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		for _, want := range []bool{true, false} {
			first, err := oncePerHour(context.Background(), trial.Client.Redis().(*redis.Client))
			assert.NoError(trial, err)
			assert.Equal(trial, want, first)
		}
	})
}

// The page tells the reader to change the prefix in one place.
func TestKeyPrefixAppearsOnce(t *testing.T) {
	files, err := filepath.Glob("../../../0*/lock.go")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		source, err := os.ReadFile(file)
		require.NoError(t, err)
		assert.Equal(t, 1, strings.Count(string(source), `"lock:"`), file)
	}
}
