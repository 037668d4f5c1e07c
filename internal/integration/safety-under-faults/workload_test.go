package safety_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/locks"
	"example.com/redislock/internal/redistest"
)

const (
	clientsPerLock = 3
	ttl            = 10 * time.Second
	workTime       = 40 * time.Millisecond // between the read and the write
	retryDelay     = 200 * time.Millisecond
	maxIdleTime    = 100 * time.Millisecond

	waitTimeout  = time.Minute // only reached when something is broken
	pollInterval = 50 * time.Millisecond
)

// workload is a set of clients that increment one counter under one lock. The counter is in
// memory, out of the faults' reach, so only the lock can be to blame for a lost update.
type workload struct {
	t       *testing.T
	name    string
	chapter locks.Chapter
	network network
	clients []*client

	longHeld locks.Lock // a second lock, held from before the fault until after it

	running  sync.WaitGroup
	stopping atomic.Bool
	resting  atomic.Bool // saves CPU while slower workloads catch up

	counter   atomic.Int64
	holders   atomic.Int64 // clients in the critical section
	overlaps  atomic.Int64
	lastFence atomic.Int64
}

// client stands for one process: it has its own Locker and connections.
type client struct {
	locker     locks.Locker
	increments atomic.Int64
}

func startWorkload(t *testing.T, ch locks.Chapter, topo *topology) *workload {
	w := &workload{t: t, name: ch.Name(), chapter: ch, network: network{}}
	for _, s := range topo.primaries {
		w.network[s.Addr()] = redistest.NewLink(t, s.Addr())
	}
	for range clientsPerLock {
		w.clients = append(w.clients, &client{locker: w.newLocker(topo)})
	}

	require.EventuallyWithT(t, func(c *assert.CollectT) {
		var err error
		name := w.newLongHeldName() // An attempt that times out can leave its key behind.
		w.longHeld, err = w.clients[0].locker.TryLock(t.Context(), name, 10*time.Minute)
		assert.NoError(c, err)
	}, waitTimeout, pollInterval, w.name)

	for _, c := range w.clients {
		w.running.Go(func() { w.run(t.Context(), c) })
	}
	t.Cleanup(w.running.Wait)
	return w
}

func (w *workload) newLocker(topo *topology) locks.Locker {
	var nodes []redis.UniversalClient
	for _, s := range topo.primaries {
		rdb := topo.newClient(s.Addr(), w.network)
		w.t.Cleanup(func() { _ = rdb.Close() })
		nodes = append(nodes, rdb)
	}
	opts := locks.Options{Patience: waitTimeout}
	if len(nodes) == 1 {
		// A quorum keeps its default, which resolves split votes quickly while a node is down.
		opts.RequestTimeout = requestTimeout
	}
	if !w.chapter.HasQueue {
		// With the default backoff, an unlucky client would starve for seconds.
		opts.Backoff = &locks.Backoff{Min: maxIdleTime, Max: retryDelay}
	}
	return w.chapter.New(opts, nodes...)
}

// key is the Redis key of the contended lock.
func (w *workload) key() string { return "lock:" + w.name }

// newLongHeldName returns a new name. Its hash tag puts it in the contended lock's cluster slot, so
// that the slot always has a key to migrate.
func (w *workload) newLongHeldName() string {
	suffix := fmt.Sprint(":held:", rand.Int())
	if w.chapter.IsSmall && w.chapter.HasFencing {
		return w.name + suffix // This lock rejects braces, and its counter stays in the slot.
	}
	return "{" + w.key() + "}" + suffix
}

func (w *workload) run(ctx context.Context, c *client) {
	for !w.stopping.Load() && ctx.Err() == nil {
		if w.resting.Load() {
			time.Sleep(rand.N(maxIdleTime))
			continue
		}
		if w.chapter.IsSmall {
			w.incrementWithDo(ctx, c)
			continue
		}
		err := w.increment(ctx, c)
		if ctx.Err() != nil {
			return // the test has already failed
		}
		if err != nil {
			w.t.Errorf("%s: %v (overlapping holders so far: %d)", w.name, err, w.overlaps.Load())
			return
		}
		time.Sleep(rand.N(maxIdleTime))
	}
}

// increment performs one read-modify-write under the lock.
func (w *workload) increment(ctx context.Context, c *client) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	lock, err := c.locker.Lock(ctx, w.name, ttl)
	if err != nil {
		return fmt.Errorf("acquire: %w", err)
	}
	acquired := time.Now()

	w.criticalSection(c, locks.FenceOf(lock))

	ctx, cancel = context.WithTimeout(ctx, ttl)
	defer cancel()
	err = w.unlock(ctx, lock)
	if time.Since(acquired) > ttl/2 {
		// An outage can outlast the lease, and a Redlock release stays unconfirmed for as long
		// as a node of its quorum is down. The key expires in both cases.
		return nil
	}
	return err
}

// incrementWithDo is increment for a small lock. Such a lock does not ride out an outage, so Do may
// fail; awaitProgress notices if it keeps failing.
func (w *workload) incrementWithDo(ctx context.Context, c *client) {
	_ = c.locker.Do(ctx, w.name, ttl, func(ctx context.Context) error {
		w.criticalSection(c, locks.FenceFromContext(ctx))
		return nil
	})
	// The backoff is fixed and long, so leave the waiters a chance.
	time.Sleep(rand.N(4 * maxIdleTime))
}

func (w *workload) criticalSection(c *client, fence int64) {
	if w.holders.Add(1) > 1 {
		w.overlaps.Add(1)
	}
	if w.chapter.HasFencing {
		assert.Greater(w.t, fence, w.lastFence.Swap(fence), "%s: fencing token", w.name)
	}
	value := w.counter.Load()
	time.Sleep(workTime)
	w.counter.Store(value + 1)
	w.holders.Add(-1)
	c.increments.Add(1)
}

// tryUntilAnswered calls TryLock until it succeeds or finds the lock busy.
func (w *workload) tryUntilAnswered(ctx context.Context, c *client, name string) error {
	for {
		_, err := c.locker.TryLock(ctx, name, ttl)
		if err == nil || errors.Is(err, w.chapter.ErrNotAcquired) || ctx.Err() != nil {
			return err
		}
		time.Sleep(retryDelay)
	}
}

// unlock calls Unlock until its outcome is known.
func (w *workload) unlock(ctx context.Context, lock locks.Lock) error {
	for {
		err := lock.Unlock(ctx)
		if err == nil || errors.Is(err, w.chapter.ErrReleaseUnconfirmed) {
			return nil
		}
		if errors.Is(err, w.chapter.ErrNotHeld) || ctx.Err() != nil {
			return fmt.Errorf("release: %w", err)
		}
		time.Sleep(retryDelay)
	}
}

func (w *workload) awaitProgress(n int64) {
	var goals []int64
	for _, c := range w.clients {
		goals = append(goals, c.increments.Load()+n)
	}
	for i, c := range w.clients {
		done := func() bool { return w.t.Failed() || c.increments.Load() >= goals[i] }
		assert.Eventually(w.t, done, waitTimeout, pollInterval, "%s: client %d is stuck", w.name, i)
	}
}

// verify waits for the clients to stop, and checks the results.
func (w *workload) verify() {
	w.running.Wait()
	var increments int64
	for _, c := range w.clients {
		increments += c.increments.Load()
	}
	assert.Zero(w.t, w.overlaps.Load(), "%s: mutual exclusion was violated", w.name)
	assert.Equal(w.t, increments, w.counter.Load(), "%s: updates were lost", w.name)

	ctx, cancel := context.WithTimeout(w.t.Context(), waitTimeout)
	defer cancel()
	err := w.tryUntilAnswered(ctx, w.clients[1], w.longHeld.Key())
	assert.ErrorIs(w.t, err, w.chapter.ErrNotAcquired, "%s: the long-held lock is lost", w.name)
	err = w.unlock(ctx, w.longHeld)
	if !w.chapter.IsSmall { // A small lock reports a loss if it has had to release twice.
		assert.NoError(w.t, err, "%s: the long-held lock", w.name)
	}
}

// workloads are the workloads of one test case, one per lock.
type workloads []*workload

func (all workloads) links() []*redistest.Link {
	var links []*redistest.Link
	for _, w := range all {
		links = slices.AppendSeq(links, maps.Values(w.network))
	}
	return links
}

// awaitProgress waits until every client has made n more increments, or the test has failed.
// All workloads are running when it returns.
func (all workloads) awaitProgress(n int64) {
	var wg sync.WaitGroup
	for _, w := range all {
		wg.Go(func() {
			w.awaitProgress(n)
			w.resting.Store(true)
		})
	}
	wg.Wait()
	for _, w := range all {
		w.resting.Store(false)
	}
	time.Sleep(2 * maxIdleTime)
}
