// These tests use only the exported API and miniredis, an in-process Redis, so the same techniques
// work for any lock. Keys in miniredis expire only when a test calls FastForward, SetError
// simulates an outage, and a go-redis hook injects a fault at an exact command (see intercept).

package fair_test

import (
	"context"
	"errors"
	"io"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
)

const (
	name     = "order:1"
	key      = "lock:order:1"
	ttl      = 30 * time.Second
	shortTTL = 300 * time.Millisecond // for the tests that wait for a real deadline

	waitFor = 20 * time.Second // generous, because only a failing test waits this long
	tick    = time.Millisecond
)

func TestTryLockExcludesOthersUntilUnlock(t *testing.T) {
	server, client := startRedis(t)
	locker := newLocker(client)

	lock := mustLock(t, locker)
	assert.Equal(t, name, lock.Key())
	assert.Equal(t, ttl, server.TTL(key))
	server.CheckGet(t, key, lock.Token())

	_, err := locker.TryLock(t.Context(), name, ttl)
	assert.ErrorIs(t, err, fair.ErrNotAcquired)

	other, err := locker.TryLock(t.Context(), "order:2", ttl)
	require.NoError(t, err, "different names are independent")
	require.NoError(t, other.Unlock(t.Context()))

	require.NoError(t, lock.Unlock(t.Context()))
	assert.False(t, server.Exists(key))
	assert.ErrorIs(t, lock.Unlock(t.Context()), fair.ErrNotHeld, "second Unlock")
}

func TestTryLockRejectsInvalidInput(t *testing.T) {
	server, client := startRedis(t)
	tests := []struct {
		problem string
		locker  *fair.Locker
		name    string
		ttl     time.Duration
	}{
		{"empty name", newLocker(client), "", ttl},
		{"zero TTL", newLocker(client), name, 0},
		{"zero backoff", newLocker(client, fair.WithBackoff(0, 0)), name, ttl},
		{"renewal too late", newLocker(client, fair.WithRenewEvery(ttl)), name, ttl},
		{"TTL above max hold", newLocker(client, fair.WithMaxHold(ttl/2)), name, ttl},
		{"no client", fair.New(nil), name, ttl},
		{"nil client pointer", fair.New((*redis.Client)(nil)), name, ttl},
	}
	for _, tt := range tests {
		_, err := tt.locker.TryLock(t.Context(), tt.name, tt.ttl)
		assert.Error(t, err, tt.problem)
	}
	assert.Zero(t, server.CommandCount(), "nothing is sent")
}

func TestTryLockFailsClosedOnRedisError(t *testing.T) {
	server, client := startRedis(t)
	server.SetError("ERR unavailable")

	lock, err := newLocker(client).TryLock(t.Context(), name, ttl)
	assert.Nil(t, lock)
	assert.ErrorContains(t, err, "unavailable")
	assert.NotErrorIs(t, err, fair.ErrNotAcquired, "an outage is not contention")
}

func TestTryLockSurvivesLostReply(t *testing.T) {
	_, client := startRedis(t)
	intercept(t, client, "eval", loseReply)

	lock, err := newLocker(client).TryLock(t.Context(), name, ttl)
	require.NoError(t, err, "the retry recognises its own token")
	assert.NoError(t, lock.Unlock(t.Context()))
}

// Redis creates the key, but the caller gives up without seeing the reply.
func TestTryLockRollsBackUnknownOutcome(t *testing.T) {
	server, client := startRedis(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	intercept(t, client, "eval", func(send func() error) error {
		defer cancel()
		return loseReply(send)
	})

	_, err := newLocker(client).TryLock(ctx, name, ttl)
	assert.ErrorIs(t, err, context.Canceled)
	assert.Eventually(t, func() bool { return !server.Exists(key) }, waitFor, tick)
}

func TestTryLockTimesOutWhenRedisHangs(t *testing.T) {
	_, client := startRedis(t)
	client.AddHook(hook(func(redis.Cmder, func() error) error {
		<-t.Context().Done()
		return redis.ErrClosed
	}))
	locker := newLocker(client, fair.WithRequestTimeout(10*time.Millisecond))

	_, err := locker.TryLock(t.Context(), name, ttl)
	assert.Error(t, err)
	assert.NotErrorIs(t, err, fair.ErrNotAcquired)
}

// Without mutual exclusion, concurrent read-modify-write cycles would lose updates.
func TestLockPreventsLostUpdates(t *testing.T) {
	const workers = 8
	server, client := startRedis(t)
	require.NoError(t, server.Set("count", "0"))
	locker := newLocker(client, fair.WithBackoff(time.Millisecond, 20*time.Millisecond))
	ctx, cancel := context.WithTimeout(t.Context(), waitFor)
	defer cancel()

	increment := func() error {
		lock, err := locker.Lock(ctx, name, ttl)
		if err != nil {
			return err
		}
		count, err := client.Get(ctx, "count").Int()
		if err == nil {
			err = client.Set(ctx, "count", count+1, 0).Err()
		}
		return errors.Join(err, lock.Unlock(ctx))
	}
	results := make(chan error)
	for range workers {
		go func() { results <- increment() }()
	}
	for range workers {
		assert.NoError(t, <-results)
	}
	server.CheckGet(t, "count", strconv.Itoa(workers))
}

func TestLockStopsWaitingAtContextDeadline(t *testing.T) {
	server, client := startRedis(t)
	require.NoError(t, server.Set(key, "another client"))
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()

	_, err := newLocker(client).Lock(ctx, name, ttl)
	assert.ErrorIs(t, err, context.DeadlineExceeded)
	server.CheckGet(t, key, "another client")
}

func TestLockRetriesWhileRedisIsLoading(t *testing.T) {
	server, client := startRedis(t)
	require.NoError(t, client.Ping(t.Context()).Err()) // Connect before the outage.
	intercept(t, client, "eval", func(send func() error) error {
		server.SetError("LOADING Redis is loading the dataset in memory")
		defer server.SetError("")
		return send()
	})

	lock, err := newLocker(client).Lock(t.Context(), name, ttl)
	require.NoError(t, err)
	assert.NoError(t, lock.Unlock(t.Context()))
}

func TestUnlockReportsExpiry(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, newLocker(client))

	server.FastForward(ttl)
	assert.ErrorIs(t, lock.Unlock(t.Context()), fair.ErrExpired)
}

func TestUnlockKeepsNextHoldersLock(t *testing.T) {
	server, client := startRedis(t)
	locker := newLocker(client)
	stale := mustLock(t, locker)
	server.FastForward(ttl)
	next := mustLock(t, locker)

	assert.ErrorIs(t, stale.Unlock(t.Context()), fair.ErrStolen)
	assert.NoError(t, next.Unlock(t.Context()))
}

// A deferred Unlock often runs after the request's context has been cancelled.
func TestUnlockWorksWithCancelledContext(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, newLocker(client))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	assert.NoError(t, lock.Unlock(ctx))
	assert.False(t, server.Exists(key))
}

func TestUnlockCanBeRetriedAfterRedisError(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, newLocker(client))

	server.SetError("ERR unavailable")
	assert.ErrorContains(t, lock.Unlock(t.Context()), "unavailable")

	server.SetError("")
	assert.NoError(t, lock.Unlock(t.Context()))
	assert.False(t, server.Exists(key))
}

// The retry finds no key. The first send may have deleted it, or the lock may have been lost.
func TestUnlockIsUnconfirmedAfterLostReply(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, newLocker(client))
	intercept(t, client, "eval", loseReply)

	assert.ErrorIs(t, lock.Unlock(t.Context()), fair.ErrReleaseUnconfirmed)
	assert.False(t, server.Exists(key))
}

func TestDoHoldsLockDuringWork(t *testing.T) {
	server, client := startRedis(t)
	locker := newLocker(client, fair.WithHolder("pod-7"))

	err := locker.Do(t.Context(), name, ttl, func(ctx context.Context) error {
		value, err := server.Get(key)
		assert.Contains(t, value, fair.FromContext(ctx).Token())
		assert.Contains(t, value, "pod-7")
		return err
	})
	assert.NoError(t, err)
	assert.False(t, server.Exists(key))
}

func TestDoReturnsWorkAndUnlockErrors(t *testing.T) {
	server, client := startRedis(t)
	errDeclined := errors.New("card declined")

	err := newLocker(client).Do(t.Context(), name, ttl, func(context.Context) error {
		server.FastForward(ttl)
		return errDeclined
	})
	assert.ErrorIs(t, err, errDeclined)
	assert.ErrorIs(t, err, fair.ErrExpired)
}

func TestDoReleasesOnPanic(t *testing.T) {
	server, client := startRedis(t)
	locker := newLocker(client)

	assert.PanicsWithValue(t, "bug", func() {
		_ = locker.Do(t.Context(), name, ttl, func(context.Context) error { panic("bug") })
	})
	assert.False(t, server.Exists(key))
}

// To test how your own code handles a lost lock, renew often and delete the key.
func TestDoCancelsWorkWhenLockIsLost(t *testing.T) {
	server, client := startRedis(t)
	locker := newLocker(client, fair.WithRenewEvery(tick))

	err := locker.Do(t.Context(), name, ttl, func(ctx context.Context) error {
		server.Del(key)
		awaitDone(t, ctx)
		return ctx.Err()
	})
	assert.ErrorIs(t, err, fair.ErrLockLost)
	assert.False(t, server.Exists(key), "a renewal must not recreate the key")
}

func TestWatchdogRenewsUntilUnlock(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, newLocker(client, fair.WithRenewEvery(tick)))

	for range 3 {
		server.FastForward(ttl / 2)
		require.Eventually(t, func() bool { return server.TTL(key) == ttl }, waitFor, tick)
	}
	assert.NoError(t, lock.Context().Err())

	require.NoError(t, lock.Unlock(t.Context()))
	assert.ErrorIs(t, context.Cause(lock.Context()), context.Canceled)
}

func TestWatchdogCancelsContextDuringOutage(t *testing.T) {
	server, client := startRedis(t)
	locker := newLocker(client, fair.WithRequestTimeout(shortTTL/2))
	lock, err := locker.Lock(t.Context(), name, shortTTL)
	require.NoError(t, err)

	server.SetError("ERR unavailable")
	awaitDone(t, lock.Context())
	assert.ErrorIs(t, context.Cause(lock.Context()), fair.ErrLockLost)
}

func TestWatchdogStopsAtMaxHold(t *testing.T) {
	_, client := startRedis(t)
	locker := newLocker(client,
		fair.WithRequestTimeout(shortTTL/2), fair.WithMaxHold(shortTTL))
	lock, err := locker.Lock(t.Context(), name, shortTTL)
	require.NoError(t, err)

	awaitDone(t, lock.Context())
	assert.ErrorIs(t, context.Cause(lock.Context()), fair.ErrLockLost)
}

// Redis may start the TTL as soon as a command is sent, however long the reply takes.
func TestDeadlineCountsFromSendTime(t *testing.T) {
	const margin = ttl/100 + 2*time.Millisecond
	_, client := startRedis(t)
	var sent time.Time
	recordSendTime := func(send func() error) error {
		sent = time.Now()
		return send()
	}

	intercept(t, client, "eval", recordSendTime)
	lock := mustLock(t, newLocker(client))
	assert.LessOrEqual(t, lock.Until().Sub(sent), ttl-margin, "after acquiring")

	intercept(t, client, "eval", recordSendTime)
	require.NoError(t, lock.Extend(t.Context(), ttl))
	assert.LessOrEqual(t, lock.Until().Sub(sent), ttl-margin, "after renewing")
}

func TestExtendMovesTTLAndDeadline(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, newLocker(client))

	require.NoError(t, lock.Extend(t.Context(), time.Hour))
	assert.Greater(t, time.Until(lock.Until()), 50*time.Minute)
	assert.Error(t, lock.Extend(t.Context(), 0), "a zero TTL would delete the key")
	assert.Equal(t, time.Hour, server.TTL(key))

	require.NoError(t, lock.Unlock(t.Context()))
	assert.ErrorIs(t, lock.Extend(t.Context(), ttl), fair.ErrNotHeld)
}

// The reply may never arrive, so a shorter TTL must apply before the command is sent.
func TestExtendShortensDeadlineBeforeSending(t *testing.T) {
	_, client := startRedis(t)
	lock := mustLock(t, newLocker(client))
	require.NoError(t, lock.Extend(t.Context(), time.Hour))

	intercept(t, client, "eval", func(send func() error) error {
		assert.Less(t, time.Until(lock.Until()), ttl)
		return send()
	})
	assert.NoError(t, lock.Extend(t.Context(), ttl))
}

func TestExtendKeepsNextHoldersTTL(t *testing.T) {
	server, client := startRedis(t)
	locker := newLocker(client)
	stale := mustLock(t, locker)
	server.FastForward(ttl)
	mustLock(t, locker)

	require.ErrorIs(t, stale.Extend(t.Context(), time.Hour), fair.ErrStolen)
	assert.Equal(t, ttl, server.TTL(key))
	assert.ErrorIs(t, context.Cause(stale.Context()), fair.ErrLockLost)
}

func TestKeyPrefixReplacesDefault(t *testing.T) {
	server, client := startRedis(t)
	for _, prefix := range []string{"billing:", ""} {
		lock := mustLock(t, newLocker(client, fair.WithKeyPrefix(prefix)))
		assert.Equal(t, name, lock.Key())
		assert.True(t, server.Exists(prefix+name), "prefix %q", prefix)
		assert.Equal(t, key == prefix+name, server.Exists(key), "prefix %q", prefix)

		require.NoError(t, lock.Extend(t.Context(), time.Hour))
		assert.Equal(t, time.Hour, server.TTL(prefix+name))

		require.NoError(t, lock.Unlock(t.Context()))
		assert.False(t, server.Exists(prefix+name), "prefix %q", prefix)
	}
}

// With an empty prefix, the lock shares its key with libraries that use SET NX on the bare name.
func TestKeyPrefixEmptyExcludesOtherLibraries(t *testing.T) {
	server, client := startRedis(t)
	require.NoError(t, server.Set(name, "another library's token"))

	_, err := newLocker(client, fair.WithKeyPrefix("")).TryLock(t.Context(), name, ttl)
	assert.ErrorIs(t, err, fair.ErrNotAcquired)
}

// Polling is so slow here that only a wake-up message can hand the lock on in time.
func TestQueueServesWaitersInOrder(t *testing.T) {
	server, client := startRedis(t)
	holder := mustLock(t, newLocker(client))
	ctx, cancel := context.WithTimeout(t.Context(), waitFor)
	defer cancel()

	waiters := []string{"B", "C", "D"}
	results := make(chan error, len(waiters))
	for i, waiter := range waiters {
		locker := newLocker(connect(t, server), fair.WithBackoff(time.Hour, time.Hour))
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
	server, client := startRedis(t)
	locker := newLocker(client, fair.WithBackoff(time.Hour, time.Hour))
	require.NoError(t, server.Set(key, "another client"))
	startWaiter(t, locker, name)
	awaitQueued(t, server, 1)

	server.Del(key) // Like an expiry, this wakes no one.
	_, err := locker.TryLock(t.Context(), name, ttl)
	assert.ErrorIs(t, err, fair.ErrNotAcquired)
}

func TestQueueDropsCancelledWaiter(t *testing.T) {
	server, client := startRedis(t)
	locker := newLocker(client, fair.WithBackoff(time.Hour, time.Hour))
	holder := mustLock(t, locker)
	stop := startWaiter(t, locker, name)
	awaitQueued(t, server, 1)

	assert.ErrorIs(t, stop(), context.Canceled)
	awaitQueued(t, server, 0)
	require.NoError(t, holder.Unlock(t.Context()))
	assert.Empty(t, server.Keys())
}

// Redis Cluster hashes "a" and "{a}" to the same slot, but they are different locks.
func TestQueuesNeverCollide(t *testing.T) {
	server, client := startRedis(t)
	queued := 0
	for _, prefix := range []string{"lock:", ""} {
		locker := newLocker(client, fair.WithKeyPrefix(prefix), fair.WithBackoff(ttl, ttl))
		for _, name := range []string{"a", "{a}", "{a}a", "{}a", "a}"} {
			lock, err := locker.TryLock(t.Context(), name, ttl)
			require.NoError(t, err, "%q is blocked by another lock's queue", prefix+name)
			t.Cleanup(func() { assert.NoError(t, lock.Unlock(context.Background())) })

			startWaiter(t, locker, name)
			queued++
			awaitQueued(t, server, queued)
		}
	}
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
	}, waitFor, tick, "want %d queued waiters", n)
}

// startRedis starts a server and a client that last until the end of the test.
func startRedis(t *testing.T) (*miniredis.Miniredis, *redis.Client) {
	server := miniredis.RunT(t)
	return server, connect(t, server)
}

func connect(t *testing.T, server *miniredis.Miniredis) *redis.Client {
	client := redis.NewClient(&redis.Options{Addr: server.Addr()})
	t.Cleanup(func() { _ = client.Close() })
	return client
}

// newLocker returns a Locker whose timeouts tolerate a loaded test machine.
func newLocker(client *redis.Client, opts ...fair.Option) *fair.Locker {
	defaults := []fair.Option{
		fair.WithRequestTimeout(ttl / 2),
		fair.WithPatience(waitFor),
	}
	return fair.New(client, append(defaults, opts...)...)
}

func mustLock(t *testing.T, locker *fair.Locker) *fair.Lock {
	t.Helper()
	lock, err := locker.TryLock(t.Context(), name, ttl)
	require.NoError(t, err)
	t.Cleanup(func() { _ = lock.Unlock(context.Background()) }) // Stop the watchdog.
	return lock
}

func awaitDone(t *testing.T, ctx context.Context) {
	t.Helper()
	select {
	case <-ctx.Done():
	case <-time.After(waitFor):
		t.Fatal("the context was not cancelled")
	}
}

// intercept runs fn in place of the client's next command of the given name. fn calls send to
// execute the command. The test fails if the command never comes, because a fault that was not
// injected proves nothing.
func intercept(t *testing.T, client *redis.Client, command string, fn func(func() error) error) {
	var fired atomic.Bool
	t.Cleanup(func() { assert.True(t, fired.Load(), "the client never sent %s", command) })
	client.AddHook(hook(func(cmd redis.Cmder, send func() error) error {
		if cmd.Name() == command && fired.CompareAndSwap(false, true) {
			return fn(send)
		}
		return send()
	}))
}

// loseReply lets Redis execute a command and then reports a broken connection.
func loseReply(send func() error) error {
	if err := send(); err != nil {
		return err
	}
	return io.EOF
}

// hook is a redis.Hook that wraps each command.
type hook func(cmd redis.Cmder, send func() error) error

func (h hook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		return h(cmd, func() error { return next(ctx, cmd) })
	}
}

func (hook) DialHook(next redis.DialHook) redis.DialHook { return next }

func (hook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}
