package choosing

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	saferelease "example.com/redislock/03-safe-release/production"
	watchdog "example.com/redislock/04-watchdog/production"
	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

func TestOppositeOrderDeadlocks(t *testing.T) {
	section, errs := contend(t, withRenewal, doUnsorted)
	assert.Zero(t, section.entries)
	for _, err := range errs {
		assert.ErrorIs(t, err, watchdog.ErrNotAcquired)
		assert.ErrorIs(t, err, context.DeadlineExceeded)
	}
}

// Without renewal, each client's first lock expires and the other client acquires it.
func TestDeadlockExpiryViolatesExclusion(t *testing.T) {
	section, errs := contend(t, withoutRenewal, doUnsorted)
	assert.Equal(t, 2, section.entries)
	assert.Equal(t, 2, section.maxActive)
	for _, err := range errs {
		assert.ErrorIs(t, err, saferelease.ErrNotHeld)
	}
}

func TestSortedOrderDoesNotDeadlock(t *testing.T) {
	section, errs := contend(t, withRenewal, doAll)
	assert.Equal(t, []error{nil, nil}, errs)
	assert.Equal(t, 2, section.entries)
	assert.Equal(t, 1, section.maxActive)
}

func TestSeveralLocksOrNone(t *testing.T) {
	for name, chapter := range map[string]locks.Chapter{
		"04":   locks.Production04,
		"fair": locks.Fair,
		"05":   locks.Production05,
		"06":   locks.Production06,
	} {
		t.Run(name, func(t *testing.T) {
			history := timeline.Run(t, func(w *sim.World) {
				node := w.AddNodes(3)[0]
				_, rdbs := w.AddQuorumClient("A")
				do := chapter.New(locks.Options{}, rdbs...).Do
				keys := []string{"c", "a", "b", "a"}
				runs := 0
				work := func(context.Context) error {
					runs++
					return nil
				}
				ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
				defer cancel()

				require.NoError(t, doAll(ctx, do, ttl, keys, work))
				require.Equal(t, 1, runs)

				for _, n := range w.Nodes() {
					n.Set("lock:c", "another client's token", time.Hour)
				}
				w.AdvanceTo(time.Minute)
				require.ErrorIs(t, doAll(ctx, do, ttl, keys, work), context.DeadlineExceeded)
				assert.Equal(t, 1, runs, "work must not run without every lock")
				assert.Empty(t, node.Value("lock:a"))
				assert.Empty(t, node.Value("lock:b"))
			})

			var released []string
			for _, e := range history.Events {
				if e.Kind == sim.Command && e.Node == "N1" && e.Text == "release" {
					released = append(released, e.Key)
				}
			}
			require.GreaterOrEqual(t, len(released), 3)
			assert.Equal(t, []string{"lock:c", "lock:b", "lock:a"}, released[:3])
		})
	}
}

// This is why the page excludes lock 07: the storage of "a" would get the fence of "b".
func TestSeveralLocksHideAllFencesButTheLast(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		locker, err := failover.New([]redis.UniversalClient{w.AddClient("A", node).Redis()})
		require.NoError(w, err)
		node.Set(locker.CounterKey("b"), "100", 0)

		var fence int64
		err = doAll(ctx, locker.Do, ttl, []string{"a", "b"}, func(ctx context.Context) error {
			fence = failover.FromContext(ctx).Fence()
			return nil
		})
		require.NoError(w, err)
		assert.EqualValues(w, 101, fence)
		assert.Equal(w, "1", node.Value(locker.CounterKey("a")))
	})
}

func withoutRenewal(rdb redis.UniversalClient) doFunc { return saferelease.New(rdb).Do }
func withRenewal(rdb redis.UniversalClient) doFunc    { return watchdog.New(rdb).Do }

// doUnsorted is the buggy counterpart of doAll: it acquires two keys in the order given.
func doUnsorted(
	ctx context.Context, do doFunc, ttl time.Duration, keys []string, work workFunc,
) error {
	return do(ctx, keys[0], ttl, func(ctx context.Context) error {
		time.Sleep(time.Second) // let the other client acquire its first lock
		return do(ctx, keys[1], ttl, work)
	})
}

// contend runs two clients that list the same two keys in opposite order, and returns the error of
// each. They work for 20 seconds, and time out after five minutes.
func contend(
	t *testing.T,
	newDo func(redis.UniversalClient) doFunc,
	doBoth func(context.Context, doFunc, time.Duration, []string, workFunc) error,
) (*criticalSection, []error) {
	t.Helper()
	section := new(criticalSection)
	work := func(context.Context) error {
		section.enter()
		defer section.leave()
		time.Sleep(20 * time.Second)
		return nil
	}
	keys := [][]string{{"order:1", "item:7"}, {"item:7", "order:1"}}
	errs := make([]error, 2)
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		for i, name := range []string{"A", "B"} {
			client := w.AddClient(name, node)
			client.Enqueue(func() {
				ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
				defer cancel()
				errs[i] = doBoth(ctx, newDo(client.Redis()), ttl, keys[i], work)
			})
		}
		w.AdvanceTo(10 * time.Minute)
	})
	t.Logf("%d of 2 clients entered, at most %d concurrently", section.entries, section.maxActive)
	return section, errs
}

// criticalSection counts entries and their peak concurrency.
type criticalSection struct {
	mu                         sync.Mutex
	entries, active, maxActive int
}

func (s *criticalSection) enter() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.entries++
	s.active++
	s.maxActive = max(s.maxActive, s.active)
}

func (s *criticalSection) leave() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.active--
}
