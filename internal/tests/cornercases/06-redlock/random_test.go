package redlock_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/testenv"
)

// Two clients acquire, extend and release at random, while nodes hang or restart with their data
// and messages are lost or delayed. Leases must be valid at every step, and no key may remain.
func TestRandomFaultsKeepLeasesValid(t *testing.T) {
	seeds := 25
	if testing.Short() {
		seeds = 10
	}
	if sim.RaceDetector {
		seeds = 5
	}
	seeds = max(seeds, testenv.LongRunSize(500))
	total := sim.Once(t, func() *successes {
		total := &successes{}
		for seed := range seeds {
			t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
				runRandomSchedule(t, uint64(seed), total)
			})
		}
		return total
	})
	acquired, extended := int(total.acquired.Load()), int(total.extended.Load())
	t.Logf("%d acquisitions and %d successful Extends in %d schedules", acquired, extended, seeds)
	require.Greater(t, acquired, seeds, "too few acquisitions for a meaningful test")
	require.Positive(t, extended)
}

// successes counts the calls that succeeded, to show that the schedules test something.
type successes struct{ acquired, extended atomic.Int64 }

// worker is a client with at most one lock and one call in progress.
type worker struct {
	*quorumClient
	mu   sync.Mutex // guards lock and busy
	lock *redlock.Lock
	busy bool
}

// A call receives the lock that its worker holds, or nil, and returns the one it holds afterwards.
type call func(ctx context.Context, held *redlock.Lock) *redlock.Lock

// start runs the call in a goroutine, unless the worker is busy.
func (w *worker) start(wg *sync.WaitGroup, timeout time.Duration, run call) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.busy {
		return
	}
	w.busy = true
	lock := w.lock
	wg.Go(func() {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		after := run(ctx, lock)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.lock = after
		w.busy = false
	})
}

// schedule is the state of one random run.
type schedule struct {
	*fixture
	random  *rand.Rand
	total   *successes
	workers []*worker
	calls   sync.WaitGroup

	hung, down map[*sim.Node]bool
	delayed    []*sim.Late // requests that the network holds back
}

func runRandomSchedule(t *testing.T, seed uint64, total *successes) {
	random := rand.New(rand.NewPCG(seed, 6))
	nodes := pick(random, 3, 5)
	withNodes(t, nodes, func(f *fixture) {
		s := &schedule{
			fixture: f,
			random:  random,
			total:   total,
			hung:    map[*sim.Node]bool{},
			down:    map[*sim.Node]bool{},
		}
		longTimeout := redlock.WithRequestTimeout(time.Second) // so that delayed replies count
		for _, name := range []string{"A", "B"} {
			s.workers = append(s.workers, &worker{quorumClient: f.newClient(name, longTimeout)})
		}

		for range 100 {
			s.step()
			f.requireValidLeases(s.workers)
			time.Sleep(s.upToMillis(pick(random, 20, 500, 2000, 12000))) // virtual time
			f.requireValidLeases(s.workers)
		}

		for _, n := range f.nodes {
			s.heal(n)
		}
		s.deliverDelayed()
		s.calls.Wait()
		for _, w := range s.workers {
			_ = w.lock.Unlock(ctx)
		}
		time.Sleep(3 * ttl) // let keys from delayed requests expire
		f.requireNoKeys()
	})
}

// step starts a random call, or injects or heals a random fault. An action with more case values
// is more likely.
func (s *schedule) step() {
	w := pick(s.random, s.workers...)
	i := s.random.IntN(len(s.nodes))
	node, link := s.nodes[i], w.links[i]
	anyScript := resp.Named("acquire", "extend", "release")

	switch s.random.IntN(15) {
	case 0, 1, 2, 3:
		s.startLock(w)
	case 4, 5:
		s.startExtend(w)
	case 6:
		s.startUnlock(w)
	case 7:
		if !s.down[node] {
			node.Hang()
			s.hung[node] = true
		}
	case 8:
		node.Crash()
		s.down[node] = true
		s.hung[node] = false
	case 9, 10, 14:
		s.heal(node)
	case 11:
		link.LoseReply(anyScript, 1+s.random.IntN(4))
		link.LoseRequest(anyScript, s.random.IntN(2))
	case 12:
		s.delayed = append(s.delayed, link.DeliverLate(anyScript))
		link.Partition()
		link.Heal()
	case 13:
		s.deliverDelayed()
	}
}

func (s *schedule) startLock(w *worker) {
	timeout, ttl := s.upToMillis(2000), s.randomTTL()
	w.start(&s.calls, timeout, func(ctx context.Context, held *redlock.Lock) *redlock.Lock {
		if held != nil {
			return held
		}
		lock, err := w.Lock(ctx, "order:1", ttl)
		if err == nil {
			s.total.acquired.Add(1)
		}
		return lock
	})
}

func (s *schedule) startExtend(w *worker) {
	timeout, ttl := s.upToMillis(1500), s.randomTTL()
	w.start(&s.calls, timeout, func(ctx context.Context, held *redlock.Lock) *redlock.Lock {
		if held == nil {
			return nil
		}
		if err := held.Extend(ctx, ttl); err == nil {
			s.total.extended.Add(1)
		}
		return held
	})
}

func (s *schedule) startUnlock(w *worker) {
	timeout := s.upToMillis(300)
	w.start(&s.calls, timeout, func(ctx context.Context, held *redlock.Lock) *redlock.Lock {
		_ = held.Unlock(ctx)
		return nil
	})
}

func (s *schedule) heal(n *sim.Node) {
	if s.hung[n] {
		n.Resume()
	}
	if s.down[n] {
		n.Restart()
	}
	s.hung[n] = false
	s.down[n] = false
}

// deliverDelayed delivers the delayed requests that have been sent so far.
func (s *schedule) deliverDelayed() {
	var unsent []*sim.Late
	for _, late := range s.delayed {
		if late.Caught() {
			late.Deliver()
		} else {
			unsent = append(unsent, late)
		}
	}
	s.delayed = unsent
}

func (s *schedule) upToMillis(limit int) time.Duration {
	return time.Duration(s.random.IntN(limit)) * time.Millisecond
}

func (s *schedule) randomTTL() time.Duration {
	return pick(s.random, 3*time.Second, 5*time.Second, ttl, 2*ttl)
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// requireValidLeases checks that at most one worker believes that it holds the lock, and that its
// key will outlive its deadline on a majority of the nodes.
func (f *fixture) requireValidLeases(workers []*worker) {
	quiesce()
	holders := 0
	for _, client := range workers {
		client.mu.Lock()
		lock := client.lock
		client.mu.Unlock()
		if lock == nil || lock.Context().Err() != nil {
			continue
		}
		holders++
		covering := 0
		for _, n := range f.nodes {
			if n.Value(redisKey) == lock.Token() && n.TTL(redisKey) >= time.Until(lock.Until()) {
				covering++
			}
		}
		require.Greater(f, covering, len(f.nodes)/2, "at %v", f.Now())
	}
	require.Less(f, holders, 2, "at %v", f.Now())
}
