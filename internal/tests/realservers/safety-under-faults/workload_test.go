package safety_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/testenv"
)

const (
	clientsPerLock = 3
	ttl            = 10 * time.Second
	endlessTTL     = 10 * time.Minute      // needs no renewal during a test
	workTime       = 40 * time.Millisecond // between the read and the write
	retryDelay     = 200 * time.Millisecond
	maxIdleTime    = 100 * time.Millisecond

	// requestTimeout is generous, because each timeout costs a reconnect. On an overloaded machine,
	// a short one makes the overload sustain itself.
	requestTimeout = 3 * time.Second

	// poolSize guards against the same: a command that has timed out keeps its connection, so every
	// retry would start another TLS handshake.
	poolSize = 4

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

	// Further locks, held from before the fault until after it.
	longHeld locks.Lock           // by the first client, with a TTL that needs no renewal
	quiet    map[settings]*holder // if this is a production lock with a watchdog

	running  sync.WaitGroup
	stopping atomic.Bool
	rest     sync.RWMutex // locked to pause the clients, which saves CPU

	counter   atomic.Int64
	holders   atomic.Int64 // clients in the critical section
	overlaps  atomic.Int64
	lastFence atomic.Int64
	nestings  atomic.Int64 // nested holds of longHeld that have been released
}

// client stands for one process: it has its own Locker and connections.
type client struct {
	locker     locks.Locker
	increments atomic.Int64
}

func startWorkload(t *testing.T, ch locks.Chapter, topo *topology) *workload {
	w := &workload{t: t, name: ch.Name(), chapter: ch, network: topo.newNetwork(t)}
	for range clientsPerLock {
		w.clients = append(w.clients, &client{locker: w.newLocker(topo)})
	}

	timeout := testenv.RequestTimeout
	if ch.IsSmall {
		timeout = testenv.NodeTimeout
	}
	ownerCtx := t.Context()
	if ch.WithOwner != nil {
		ownerCtx = ch.WithOwner(ownerCtx)
	}
	err := testenv.RetryTimeouts(t.Context(), timeout, func() (err error) {
		name := w.newLongHeldName() // An attempt that times out can leave its key behind.
		w.longHeld, err = w.clients[0].locker.TryLock(ownerCtx, name, endlessTTL)
		return err
	})
	require.NoError(t, err, w.name)

	for _, c := range w.clients {
		w.running.Go(func() { w.run(t.Context(), c) })
	}
	if ch.IsReentrant {
		w.running.Go(func() { w.keepNesting(ownerCtx) })
	}
	t.Cleanup(w.running.Wait)
	return w
}

func (w *workload) startQuietHolders(topo *topology, f fault) {
	if w.chapter.IsSmall || !renews(w.chapter) {
		return
	}
	w.quiet = map[settings]*holder{}
	for _, s := range []settings{recommended, defaults} {
		spec := w.spec(s, holderUser)
		spec.renewEvery = f.renewEvery
		w.quiet[s] = startHolder(w.t, topo, spec, w.newLongHeldName(), f.holderTTL)
	}
}

func (w *workload) spec(s settings, user string) clientSpec {
	return clientSpec{chapter: w.chapter, settings: s, user: user, network: w.network}
}

func (w *workload) newLocker(topo *topology) locks.Locker {
	opts := locks.Options{Patience: waitTimeout}
	if len(topo.primaries) == 1 {
		// A quorum keeps its default, which resolves split votes quickly while a node is down.
		opts.RequestTimeout = requestTimeout
	}
	if !w.chapter.HasQueue {
		// With the default backoff, an unlucky client would starve for seconds.
		opts.Backoff = &locks.Backoff{Min: maxIdleTime, Max: retryDelay}
	}
	spec := w.spec(recommended, workerUser)
	spec.poolSize = poolSize
	return topo.newLocker(w.t, spec, opts)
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
		w.awaitEndOfRest()
		if w.chapter.IsSmall {
			w.incrementWithSmallLock(ctx, c)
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

func (w *workload) awaitEndOfRest() {
	w.rest.RLock()
	defer w.rest.RUnlock()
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

	// If only a bare majority has the key, the release fails for as long as one of those nodes is
	// down. So stop trying once the key has expired.
	isQuorum := len(w.network) > 1
	if isQuorum {
		ctx, cancel = context.WithTimeout(ctx, ttl)
		defer cancel()
	}
	err = w.unlock(ctx, lock)
	longOutage := time.Since(acquired) > ttl/2 // It may have outlasted the lease.
	if longOutage && (isQuorum || errors.Is(err, w.chapter.ErrNotHeld)) {
		return nil
	}
	return err
}

// incrementWithSmallLock is increment for a lock.go. The first client calls TryLock and Unlock, and
// the others Do. Such a lock does not ride out an outage, so any call may fail; awaitProgress
// notices if a client keeps failing.
func (w *workload) incrementWithSmallLock(ctx context.Context, c *client) {
	if c != w.clients[0] {
		_ = c.locker.Do(ctx, w.name, ttl, func(ctx context.Context) error {
			w.criticalSection(c, locks.FenceFromContext(ctx))
			return nil
		})
	} else if lock, err := c.locker.TryLock(ctx, w.name, ttl); err == nil {
		w.criticalSection(c, locks.FenceOf(lock))
		_ = lock.Unlock(ctx)
	}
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

// unlock calls Unlock again if the outage outlasts it.
func (w *workload) unlock(ctx context.Context, lock locks.Lock) error {
	return testenv.RetryTimeouts(ctx, testenv.UnlockTimeout, func() error {
		err := lock.Unlock(ctx)
		if err == nil || errors.Is(err, w.chapter.ErrReleaseUnconfirmed) {
			return nil // A fault can drop the reply to a release.
		}
		return fmt.Errorf("release: %w", err)
	})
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
