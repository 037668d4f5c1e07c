// These tests are copied with the lock. Package coretest has those that all locks share.

package fair_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/lockcore/coretest"
)

const (
	name = coretest.Name
	key  = coretest.Key
	ttl  = coretest.TTL
)

var suite = coretest.Suite[*fair.Locker, *fair.Lock, fair.Option]{
	New:                coretest.OneNode(fair.New),
	FromContext:        fair.FromContext,
	WithBackoff:        fair.WithBackoff,
	WithPatience:       fair.WithPatience,
	WithMaxWait:        fair.WithMaxWait,
	WithHolder:         fair.WithHolder,
	WithKeyPrefix:      fair.WithKeyPrefix,
	WithRenewEvery:     fair.WithRenewEvery,
	WithRequestTimeout: fair.WithRequestTimeout,
	WithMaxHold:        fair.WithMaxHold,
}

func TestBasics(t *testing.T) { suite.RunBasics(t) }

func TestWatchdog(t *testing.T) { suite.RunWatchdog(t) }

// Polling is so slow here that only a wake-up message can hand the lock on in time.
func TestQueueServesWaitersInOrder(t *testing.T) {
	server, client := coretest.StartRedis(t)
	holder := suite.MustLock(t, suite.NewLocker(t, client))
	ctx, cancel := context.WithTimeout(t.Context(), coretest.WaitFor)
	defer cancel()

	waiters := []string{"B", "C", "D"}
	results := make(chan error, len(waiters))
	for i, waiter := range waiters {
		waitersClient := coretest.Connect(t, server)
		locker := suite.NewLocker(t, waitersClient, fair.WithBackoff(time.Hour, time.Hour))
		go func() {
			results <- locker.Do(ctx, name, ttl, func(ctx context.Context) error {
				return client.Append(ctx, "served", waiter).Err()
			})
		}()
		awaitQueued(t, server, i+1)
	}

	require.NoError(t, holder.Unlock(ctx))
	for range waiters {
		assert.NoError(t, <-results)
	}
	server.CheckGet(t, "served", "BCD")
}

func TestQueueIsNotOvertakenByTryLock(t *testing.T) {
	server, client := coretest.StartRedis(t)
	locker := suite.NewLocker(t, client, fair.WithBackoff(time.Hour, time.Hour))
	require.NoError(t, server.Set(key, "another client"))
	startWaiter(t, locker, name)
	awaitQueued(t, server, 1)

	server.Del(key) // Like an expiry, this wakes no one.
	_, err := locker.TryLock(t.Context(), name, ttl)
	assert.ErrorIs(t, err, fair.ErrNotAcquired)
}

func TestQueueDropsCancelledWaiter(t *testing.T) {
	server, client := coretest.StartRedis(t)
	locker := suite.NewLocker(t, client, fair.WithBackoff(time.Hour, time.Hour))
	holder := suite.MustLock(t, locker)
	stop := startWaiter(t, locker, name)
	awaitQueued(t, server, 1)

	assert.ErrorIs(t, stop(), context.Canceled)
	awaitQueued(t, server, 0)
	require.NoError(t, holder.Unlock(t.Context()))
	assert.Empty(t, server.Keys())
}

// Redis Cluster hashes "a" and "{a}" to the same slot, but they are different locks.
func TestQueuesNeverCollide(t *testing.T) {
	server, client := coretest.StartRedis(t)
	queued := 0
	for _, prefix := range []string{"lock:", ""} {
		locker := suite.NewLocker(t, client, fair.WithKeyPrefix(prefix), fair.WithBackoff(ttl, ttl))
		for _, name := range []string{"a", "{a}", "{a}a", "{}a", "a}"} {
			held, err := locker.TryLock(t.Context(), name, ttl)
			require.NoError(t, err, "%q is blocked by another lock's queue", prefix+name)
			t.Cleanup(func() { assert.NoError(t, held.Unlock(context.Background())) })

			startWaiter(t, locker, name)
			queued++
			awaitQueued(t, server, queued)
		}
	}
}

func TestQueueKeysAreReserved(t *testing.T) {
	server, client := coretest.StartRedis(t)
	locker := suite.NewLocker(t, client, fair.WithKeyPrefix(""))
	for _, name := range []string{"queue:{a}", "places:{a}"} {
		_, err := locker.TryLock(t.Context(), name, ttl)
		assert.ErrorContains(t, err, "reserved", name)
	}
	assert.Zero(t, server.CommandCount())

	held, err := locker.TryLock(t.Context(), "queue:a", ttl)
	require.NoError(t, err, "without a hash tag, no queue has that key")
	assert.NoError(t, held.Unlock(t.Context()))
}

// startWaiter starts a goroutine that waits for the lock and then holds it, until stop is called
// or the test ends. stop returns the waiter's error.
func startWaiter(t *testing.T, locker *fair.Locker, name string) (stop func() error) {
	ctx, cancel := context.WithCancel(t.Context())
	result := make(chan error)
	go func() {
		result <- locker.Do(ctx, name, ttl, func(ctx context.Context) error {
			<-ctx.Done()
			return nil
		})
	}()
	stop = sync.OnceValue(func() error {
		cancel()
		return <-result
	})
	t.Cleanup(func() { _ = stop() })
	return stop
}

// awaitQueued waits until n waiters are queued, over all locks.
func awaitQueued(t *testing.T, server *miniredis.Miniredis, n int) {
	t.Helper()
	require.Eventually(t, func() bool {
		queued := 0
		for _, k := range server.Keys() {
			waiters, _ := server.ZMembers(k) // Only queues are sorted sets.
			queued += len(waiters)
		}
		return queued == n
	}, coretest.WaitFor, coretest.Tick, "want %d queued waiters", n)
}
