package recovery_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/testenv"
)

const (
	ttl         = 10 * time.Second // for the tests that wait for an expiry or a renewal
	endlessTTL  = 10 * time.Minute // outlasts every wait, so expiry cannot pass for a release
	longestWork = 3 * time.Second  // the longest that a holder keeps its lock
	downtime    = 1500 * time.Millisecond

	waitTimeout  = time.Minute
	pollInterval = 20 * time.Millisecond

	fewHolders  = 20
	manyHolders = 200
)

var (
	// Server arguments that decide whether the data survives a restart of the process,
	// which needs no fsync.
	persistent = []string{"--appendonly", "yes", "--appendfsync", "no"}
	inMemory   = []string{}
)

// chapters returns the chapters whose locks are tested.
func chapters() []locks.Chapter {
	if testenv.Long() {
		return []locks.Chapter{
			locks.Production03, locks.Production04,
			locks.Production05, locks.Production06, locks.Production07,
		}
	}
	return []locks.Chapter{locks.Production04, locks.Production06}
}

// fixture is one chapter's locker and its servers.
type fixture struct {
	chapter locks.Chapter
	locker  locks.Locker
	clients []redis.UniversalClient // the locker's
	servers []*redistest.Server
	proxies []*redistest.Proxy // stable addresses that, like DNS names, can move to a replica
}

// forEachChapter runs a subtest for each chapter, on new servers that are started with args. Long
// runs are sequential, because of their load.
func forEachChapter(
	t *testing.T, all []locks.Chapter, args []string, test func(*testing.T, fixture),
) {
	if !testenv.Long() {
		t.Parallel()
	}
	for _, ch := range all {
		t.Run(ch.Dir, func(t *testing.T) {
			if !testenv.Long() {
				t.Parallel()
			}
			test(t, newFixture(t, ch, args))
		})
	}
}

func newFixture(t *testing.T, ch locks.Chapter, serverArgs []string) fixture {
	f := fixture{chapter: ch}
	for range ch.Nodes {
		server := redistest.Start(t, serverArgs...)
		proxy := redistest.NewProxy(t, server.Addr())
		f.servers = append(f.servers, server)
		f.proxies = append(f.proxies, proxy)
		f.clients = append(f.clients, proxy.Client(t, func(o *redis.Options) { o.PoolSize = 100 }))
	}
	f.locker = ch.New(locks.Options{RequestTimeout: time.Second}, f.clients...)
	return f
}

func lockNames(prefix string, count int) []string {
	names := make([]string, count)
	for i := range names {
		names[i] = prefix + strconv.Itoa(i)
	}
	return names
}

func (f fixture) acquireAll(t *testing.T, names []string, ttl time.Duration) []locks.Lock {
	held := make([]locks.Lock, len(names))
	errs := make([]error, len(names))
	var wg sync.WaitGroup
	for i, name := range names {
		wg.Go(func() { held[i], errs[i] = f.locker.Lock(t.Context(), name, ttl) })
	}
	wg.Wait()
	require.NoError(t, errors.Join(errs...))
	return held
}

// unlockOnce gives up even if a network error leaves open whether the key was deleted.
func unlockOnce(lock locks.Lock) error { return lock.Unlock(context.Background()) }

// startWaiters starts a waiter for each name, and returns once each has found its lock busy.
// Calling wait blocks until all have acquired and released, and returns when each acquired.
func (f fixture) startWaiters(
	t *testing.T, names []string, unlock func(locks.Lock) error,
) (wait func() []time.Time) {
	acquired := make([]time.Time, len(names))
	var tried, finished sync.WaitGroup
	tried.Add(len(names))
	for i, name := range names {
		finished.Go(func() {
			f.assertBusy(t, name)
			tried.Done()

			ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
			defer cancel()
			lock, err := f.locker.Lock(ctx, name, endlessTTL)
			acquired[i] = time.Now()
			if assert.NoError(t, err) {
				assert.NoError(t, unlock(lock))
			}
		})
	}
	t.Cleanup(finished.Wait)
	tried.Wait()
	return func() []time.Time {
		finished.Wait()
		return acquired
	}
}

func (f fixture) assertBusy(t *testing.T, name string) {
	var busy bool
	err := testenv.RetryTimeouts(t.Context(), testenv.RequestTimeout, func() error {
		_, err := f.locker.TryLock(t.Context(), name, ttl)
		busy = errors.Is(err, f.chapter.ErrNotAcquired)
		if busy {
			return nil
		}
		return err
	})
	assert.True(t, busy, "%s should be busy, but TryLock returned %v", name, err)
}

// summarize describes the delays between from[i] and to[i].
func summarize(from, to []time.Time) string {
	var delays []time.Duration
	for i := range from {
		delays = append(delays, to[i].Sub(from[i]).Round(10*time.Millisecond))
	}
	slices.Sort(delays)
	return fmt.Sprintf("%v to %v, median %v", delays[0], slices.Max(delays), delays[len(delays)/2])
}
