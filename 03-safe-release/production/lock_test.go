// These tests use only the exported API and miniredis, an in-process Redis, so the same techniques
// work for any lock. Keys in miniredis expire only when a test calls FastForward, SetError
// simulates an outage, and a go-redis hook injects a fault at an exact command (see intercept).

package saferelease_test

import (
	"context"
	"errors"
	"io"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	saferelease "example.com/redislock/03-safe-release/production"
)

const (
	name = "order:1"
	key  = "lock:order:1"
	ttl  = 30 * time.Second

	waitFor = 20 * time.Second // generous, because only a failing test waits this long
	tick    = time.Millisecond
)

func TestTryLockExcludesOthersUntilUnlock(t *testing.T) {
	server, client := startRedis(t)
	locker := saferelease.New(client)

	lock := mustLock(t, locker)
	assert.Equal(t, name, lock.Key())
	assert.Equal(t, ttl, server.TTL(key))
	server.CheckGet(t, key, lock.Token())

	_, err := locker.TryLock(t.Context(), name, ttl)
	assert.ErrorIs(t, err, saferelease.ErrNotAcquired)

	other, err := locker.TryLock(t.Context(), "order:2", ttl)
	require.NoError(t, err, "different names are independent")
	require.NoError(t, other.Unlock(t.Context()))

	require.NoError(t, lock.Unlock(t.Context()))
	assert.False(t, server.Exists(key))
	assert.ErrorIs(t, lock.Unlock(t.Context()), saferelease.ErrNotHeld, "second Unlock")
}

func TestTryLockRejectsInvalidInput(t *testing.T) {
	server, client := startRedis(t)
	tests := []struct {
		problem string
		locker  *saferelease.Locker
		name    string
		ttl     time.Duration
	}{
		{"empty name", saferelease.New(client), "", ttl},
		{"zero TTL", saferelease.New(client), name, 0},
		{"zero backoff", saferelease.New(client, saferelease.WithBackoff(0, 0)), name, ttl},
		{"no client", saferelease.New(nil), name, ttl},
		{"nil client pointer", saferelease.New((*redis.Client)(nil)), name, ttl},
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

	lock, err := saferelease.New(client).TryLock(t.Context(), name, ttl)
	assert.Nil(t, lock)
	assert.ErrorContains(t, err, "unavailable")
	assert.NotErrorIs(t, err, saferelease.ErrNotAcquired, "an outage is not contention")
}

func TestTryLockSurvivesLostReply(t *testing.T) {
	_, client := startRedis(t)
	intercept(t, client, "eval", loseReply)

	lock, err := saferelease.New(client).TryLock(t.Context(), name, ttl)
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

	_, err := saferelease.New(client).TryLock(ctx, name, ttl)
	assert.ErrorIs(t, err, context.Canceled)
	assert.Eventually(t, func() bool { return !server.Exists(key) }, waitFor, tick)
}

// Without mutual exclusion, concurrent read-modify-write cycles would lose updates.
func TestLockPreventsLostUpdates(t *testing.T) {
	const workers = 8
	server, client := startRedis(t)
	require.NoError(t, server.Set("count", "0"))
	locker := saferelease.New(client, saferelease.WithBackoff(time.Millisecond, 20*time.Millisecond))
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

	_, err := saferelease.New(client).Lock(ctx, name, ttl)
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

	lock, err := saferelease.New(client).Lock(t.Context(), name, ttl)
	require.NoError(t, err)
	assert.NoError(t, lock.Unlock(t.Context()))
}

func TestUnlockReportsExpiry(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, saferelease.New(client))

	server.FastForward(ttl)
	assert.ErrorIs(t, lock.Unlock(t.Context()), saferelease.ErrExpired)
}

func TestUnlockKeepsNextHoldersLock(t *testing.T) {
	server, client := startRedis(t)
	locker := saferelease.New(client)
	stale := mustLock(t, locker)
	server.FastForward(ttl)
	next := mustLock(t, locker)

	assert.ErrorIs(t, stale.Unlock(t.Context()), saferelease.ErrStolen)
	assert.NoError(t, next.Unlock(t.Context()))
}

// A deferred Unlock often runs after the request's context has been cancelled.
func TestUnlockWorksWithCancelledContext(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, saferelease.New(client))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	assert.NoError(t, lock.Unlock(ctx))
	assert.False(t, server.Exists(key))
}

func TestUnlockCanBeRetriedAfterRedisError(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, saferelease.New(client))

	server.SetError("ERR unavailable")
	assert.ErrorContains(t, lock.Unlock(t.Context()), "unavailable")

	server.SetError("")
	assert.NoError(t, lock.Unlock(t.Context()))
	assert.False(t, server.Exists(key))
}

// The retry finds no key. The first send may have deleted it, or the lock may have been lost.
func TestUnlockIsUnconfirmedAfterLostReply(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, saferelease.New(client))
	intercept(t, client, "eval", loseReply)

	assert.ErrorIs(t, lock.Unlock(t.Context()), saferelease.ErrReleaseUnconfirmed)
	assert.False(t, server.Exists(key))
}

func TestDoHoldsLockDuringWork(t *testing.T) {
	server, client := startRedis(t)
	locker := saferelease.New(client, saferelease.WithHolder("pod-7"))

	err := locker.Do(t.Context(), name, ttl, func(ctx context.Context) error {
		value, err := server.Get(key)
		assert.Contains(t, value, saferelease.FromContext(ctx).Token())
		assert.Contains(t, value, "pod-7")
		return err
	})
	assert.NoError(t, err)
	assert.False(t, server.Exists(key))
}

func TestDoReturnsWorkAndUnlockErrors(t *testing.T) {
	server, client := startRedis(t)
	errDeclined := errors.New("card declined")

	err := saferelease.New(client).Do(t.Context(), name, ttl, func(context.Context) error {
		server.FastForward(ttl)
		return errDeclined
	})
	assert.ErrorIs(t, err, errDeclined)
	assert.ErrorIs(t, err, saferelease.ErrExpired)
}

func TestDoReleasesOnPanic(t *testing.T) {
	server, client := startRedis(t)
	locker := saferelease.New(client)

	assert.PanicsWithValue(t, "bug", func() {
		_ = locker.Do(t.Context(), name, ttl, func(context.Context) error { panic("bug") })
	})
	assert.False(t, server.Exists(key))
}

func TestKeyPrefixReplacesDefault(t *testing.T) {
	server, client := startRedis(t)
	for _, prefix := range []string{"billing:", ""} {
		lock := mustLock(t, saferelease.New(client, saferelease.WithKeyPrefix(prefix)))
		assert.Equal(t, name, lock.Key())
		assert.True(t, server.Exists(prefix+name), "prefix %q", prefix)
		assert.Equal(t, key == prefix+name, server.Exists(key), "prefix %q", prefix)

		require.NoError(t, lock.Unlock(t.Context()))
		assert.False(t, server.Exists(prefix+name), "prefix %q", prefix)
	}
}

// With an empty prefix, the lock shares its key with libraries that use SET NX on the bare name.
func TestKeyPrefixEmptyExcludesOtherLibraries(t *testing.T) {
	server, client := startRedis(t)
	require.NoError(t, server.Set(name, "another library's token"))

	_, err := saferelease.New(client, saferelease.WithKeyPrefix("")).TryLock(t.Context(), name, ttl)
	assert.ErrorIs(t, err, saferelease.ErrNotAcquired)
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

func mustLock(t *testing.T, locker *saferelease.Locker) *saferelease.Lock {
	t.Helper()
	lock, err := locker.TryLock(t.Context(), name, ttl)
	require.NoError(t, err)
	return lock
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
