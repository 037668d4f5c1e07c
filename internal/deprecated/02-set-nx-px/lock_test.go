// These tests use only the exported API and miniredis, an in-process Redis, so the same techniques
// work for any lock. Keys in miniredis expire only when a test calls FastForward, SetError
// simulates an outage, and a go-redis hook injects a fault at an exact command (see intercept).

package setnxpx_test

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

	setnxpx "example.com/redislock/internal/deprecated/02-set-nx-px"
)

const (
	name = "order:1"
	key  = "lock:order:1"
	ttl  = 30 * time.Second
)

func TestTryLockExcludesOthersUntilUnlock(t *testing.T) {
	server, client := startRedis(t)
	locker := setnxpx.New(client)

	lock := mustLock(t, locker)
	assert.Equal(t, name, lock.Key())
	assert.Equal(t, ttl, server.TTL(key))
	server.CheckGet(t, key, lock.Token())

	_, err := locker.TryLock(t.Context(), name, ttl)
	assert.ErrorIs(t, err, setnxpx.ErrNotAcquired)

	other, err := locker.TryLock(t.Context(), "order:2", ttl)
	require.NoError(t, err, "different names are independent")
	require.NoError(t, other.Unlock(t.Context()))

	require.NoError(t, lock.Unlock(t.Context()))
	assert.False(t, server.Exists(key))
	assert.ErrorIs(t, lock.Unlock(t.Context()), setnxpx.ErrNotHeld, "second Unlock")
}

func TestTryLockSetsTTLInMilliseconds(t *testing.T) {
	server, client := startRedis(t)

	_, err := setnxpx.New(client).TryLock(t.Context(), name, 250*time.Millisecond)
	require.NoError(t, err)
	assert.Equal(t, 250*time.Millisecond, server.TTL(key))
}

func TestTryLockRejectsInvalidInput(t *testing.T) {
	server, client := startRedis(t)
	tests := []struct {
		problem string
		locker  *setnxpx.Locker
		name    string
		ttl     time.Duration
	}{
		{"empty name", setnxpx.New(client), "", ttl},
		{"zero TTL", setnxpx.New(client), name, 0},
		{"zero backoff", setnxpx.New(client, setnxpx.WithBackoff(0, 0)), name, ttl},
		{"no client", setnxpx.New(nil), name, ttl},
		{"nil client pointer", setnxpx.New((*redis.Client)(nil)), name, ttl},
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

	lock, err := setnxpx.New(client).TryLock(t.Context(), name, ttl)
	assert.Nil(t, lock)
	assert.ErrorContains(t, err, "unavailable")
	assert.NotErrorIs(t, err, setnxpx.ErrNotAcquired, "an outage is not contention")
}

// Without mutual exclusion, concurrent read-modify-write cycles would lose updates.
func TestLockPreventsLostUpdates(t *testing.T) {
	const workers = 8
	server, client := startRedis(t)
	require.NoError(t, server.Set("count", "0"))
	locker := setnxpx.New(client, setnxpx.WithBackoff(time.Millisecond, 20*time.Millisecond))
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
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

	_, err := setnxpx.New(client).Lock(ctx, name, ttl)
	assert.ErrorIs(t, err, context.DeadlineExceeded)
	server.CheckGet(t, key, "another client")
}

func TestUnlockReportsExpiry(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, setnxpx.New(client))

	server.FastForward(ttl)
	assert.ErrorIs(t, lock.Unlock(t.Context()), setnxpx.ErrExpired)
}

func TestUnlockKeepsNextHoldersLock(t *testing.T) {
	server, client := startRedis(t)
	locker := setnxpx.New(client)
	stale := mustLock(t, locker)
	server.FastForward(ttl)
	next := mustLock(t, locker)

	assert.ErrorIs(t, stale.Unlock(t.Context()), setnxpx.ErrStolen)
	assert.NoError(t, next.Unlock(t.Context()))
}

// A deferred Unlock often runs after the request's context has been cancelled.
func TestUnlockWorksWithCancelledContext(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, setnxpx.New(client))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	assert.NoError(t, lock.Unlock(ctx))
	assert.False(t, server.Exists(key))
}

func TestUnlockCanBeRetriedAfterRedisError(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, setnxpx.New(client))

	server.SetError("ERR unavailable")
	assert.ErrorContains(t, lock.Unlock(t.Context()), "unavailable")

	server.SetError("")
	assert.NoError(t, lock.Unlock(t.Context()))
	assert.False(t, server.Exists(key))
}

func TestUnlockReportsLostReplyAsError(t *testing.T) {
	_, client := startRedis(t)
	lock := mustLock(t, setnxpx.New(client))
	intercept(t, client, "del", loseReply)

	err := lock.Unlock(t.Context())
	assert.ErrorIs(t, err, io.EOF)
	assert.NotErrorIs(t, err, setnxpx.ErrNotHeld, "the outcome is unknown")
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

func mustLock(t *testing.T, locker *setnxpx.Locker) *setnxpx.Lock {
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
