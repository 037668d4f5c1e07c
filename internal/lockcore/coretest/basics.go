package coretest

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/lockcore"
)

// RunBasics tests TryLock, Lock, Unlock and Do.
func (s Suite[K, L, O]) RunBasics(t *testing.T) {
	t.Run("TryLockExcludesOthersUntilUnlock", s.tryLockExcludesOthersUntilUnlock)
	t.Run("TryLockRejectsInvalidInput", s.tryLockRejectsInvalidInput)
	t.Run("NilClientIsRejected", s.nilClientIsRejected)
	t.Run("TryLockFailsClosedOnRedisError", s.tryLockFailsClosedOnRedisError)
	t.Run("TryLockSurvivesLostReply", s.tryLockSurvivesLostReply)
	t.Run("TryLockRollsBackUnknownOutcome", s.tryLockRollsBackUnknownOutcome)
	t.Run("LockPreventsLostUpdates", s.lockPreventsLostUpdates)
	t.Run("LockStopsWaitingAtContextDeadline", s.lockStopsWaitingAtContextDeadline)
	t.Run("LockRetriesWhileRedisIsLoading", s.lockRetriesWhileRedisIsLoading)
	t.Run("UnlockReportsExpiry", s.unlockReportsExpiry)
	t.Run("UnlockKeepsNextHoldersLock", s.unlockKeepsNextHoldersLock)
	t.Run("UnlockTellsHoldersWithOneNameApart", s.unlockTellsHoldersWithOneNameApart)
	t.Run("UnlockWorksWithCancelledContext", s.unlockWorksWithCancelledContext)
	t.Run("UnlockCanBeRetriedAfterRedisError", s.unlockCanBeRetriedAfterRedisError)
	t.Run("UnlockIsUnconfirmedAfterLostReply", s.unlockIsUnconfirmedAfterLostReply)
	t.Run("DoHoldsLockDuringWork", s.doHoldsLockDuringWork)
	t.Run("DoSkipsWorkAfterUnknownOutcome", s.doSkipsWorkAfterUnknownOutcome)
	t.Run("DoReturnsWorkAndUnlockErrors", s.doReturnsWorkAndUnlockErrors)
	t.Run("DoReleasesOnPanic", s.doReleasesOnPanic)
	t.Run("KeyPrefixReplacesDefault", s.keyPrefixReplacesDefault)
	t.Run("KeyPrefixEmptyExcludesOtherLibraries", s.keyPrefixEmptyExcludesOtherLibraries)
}

func (s Suite[K, L, O]) tryLockExcludesOthersUntilUnlock(t *testing.T) {
	server, client := StartRedis(t)
	locker := s.NewLocker(t, client)

	lock := s.MustLock(t, locker)
	assert.Equal(t, Name, lock.Key())
	assert.Equal(t, TTL, server.TTL(Key))
	value, _ := server.Get(Key)
	assert.Contains(t, value, lock.Token())

	_, err := locker.TryLock(t.Context(), Name, TTL)
	assert.ErrorIs(t, err, lockcore.ErrNotAcquired)

	other, err := locker.TryLock(t.Context(), "order:2", TTL)
	require.NoError(t, err, "different names are independent")
	require.NoError(t, other.Unlock(t.Context()))

	require.NoError(t, lock.Unlock(t.Context()))
	assert.False(t, server.Exists(Key))
	assert.ErrorIs(t, lock.Unlock(t.Context()), lockcore.ErrNotHeld, "second Unlock")
}

func (s Suite[K, L, O]) tryLockRejectsInvalidInput(t *testing.T) {
	server, client := StartRedis(t)
	_, err := s.NewLocker(t, client).TryLock(t.Context(), "", TTL)
	assert.Error(t, err, "empty name")
	_, err = s.NewLocker(t, client).TryLock(t.Context(), Name, 0)
	assert.Error(t, err, "zero TTL")
	_, err = s.NewLocker(t, client, s.WithBackoff(0, 0)).TryLock(t.Context(), Name, TTL)
	assert.Error(t, err, "zero backoff")
	assert.Zero(t, server.CommandCount(), "nothing is sent")
}

func (s Suite[K, L, O]) nilClientIsRejected(t *testing.T) {
	for _, client := range []redis.UniversalClient{nil, (*redis.Client)(nil)} {
		locker, err := s.New([]redis.UniversalClient{client})
		if err == nil { // On one Redis, New cannot fail.
			_, err = locker.TryLock(t.Context(), Name, TTL)
		}
		assert.Error(t, err)
	}
}

func (s Suite[K, L, O]) tryLockFailsClosedOnRedisError(t *testing.T) {
	server, client := StartRedis(t)
	server.SetError("ERR unavailable")

	lock, err := s.NewLocker(t, client).TryLock(t.Context(), Name, TTL)
	assert.Nil(t, lock)
	assert.ErrorContains(t, err, "unavailable")
	assert.NotErrorIs(t, err, lockcore.ErrNotAcquired, "an outage is not contention")
}

func (s Suite[K, L, O]) tryLockSurvivesLostReply(t *testing.T) {
	_, client := StartRedis(t)
	Intercept(t, client, "eval", LoseReply)

	lock, err := s.NewLocker(t, client).TryLock(t.Context(), Name, TTL)
	require.NoError(t, err, "the retry recognises its own token")
	assert.NoError(t, lock.Unlock(t.Context()))
}

// Redis creates the key, but the caller gives up without seeing the reply.
func (s Suite[K, L, O]) tryLockRollsBackUnknownOutcome(t *testing.T) {
	server, client := StartRedis(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	Intercept(t, client, "eval", func(send func() error) error {
		defer cancel()
		return LoseReply(send)
	})

	_, err := s.NewLocker(t, client).TryLock(ctx, Name, TTL)
	assert.ErrorIs(t, err, context.Canceled)
	assert.Eventually(t, func() bool { return !server.Exists(Key) }, WaitFor, Tick)
}

// Without mutual exclusion, concurrent read-modify-write cycles would lose updates.
func (s Suite[K, L, O]) lockPreventsLostUpdates(t *testing.T) {
	const workers = 8
	server, client := StartRedis(t)
	require.NoError(t, server.Set("count", "0"))
	locker := s.NewLocker(t, client, s.WithBackoff(time.Millisecond, 20*time.Millisecond))
	ctx, cancel := context.WithTimeout(t.Context(), WaitFor)
	defer cancel()

	increment := func() error {
		lock, err := locker.Lock(ctx, Name, TTL)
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

func (s Suite[K, L, O]) lockStopsWaitingAtContextDeadline(t *testing.T) {
	server, client := StartRedis(t)
	require.NoError(t, server.Set(Key, "another client"))
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()

	_, err := s.NewLocker(t, client).Lock(ctx, Name, TTL)
	assert.ErrorIs(t, err, context.DeadlineExceeded)
	server.CheckGet(t, Key, "another client")
}

func (s Suite[K, L, O]) lockRetriesWhileRedisIsLoading(t *testing.T) {
	server, client := StartRedis(t)
	require.NoError(t, client.Ping(t.Context()).Err()) // Connect before the outage.
	Intercept(t, client, "eval", func(send func() error) error {
		server.SetError("LOADING Redis is loading the dataset in memory")
		defer server.SetError("")
		return send()
	})

	lock, err := s.NewLocker(t, client).Lock(t.Context(), Name, TTL)
	require.NoError(t, err)
	assert.NoError(t, lock.Unlock(t.Context()))
}

func (s Suite[K, L, O]) unlockReportsExpiry(t *testing.T) {
	server, client := StartRedis(t)
	lock := s.MustLock(t, s.NewLocker(t, client))

	server.FastForward(TTL)
	assert.ErrorIs(t, lock.Unlock(t.Context()), lockcore.ErrExpired)
}

func (s Suite[K, L, O]) unlockKeepsNextHoldersLock(t *testing.T) {
	server, client := StartRedis(t)
	locker := s.NewLocker(t, client)
	stale := s.MustLock(t, locker)
	server.FastForward(TTL)
	next := s.MustLock(t, locker)

	assert.ErrorIs(t, stale.Unlock(t.Context()), lockcore.ErrStolen)
	assert.NoError(t, next.Unlock(t.Context()))
}

// A holder's name is not a token: one process can acquire the same lock again.
func (s Suite[K, L, O]) unlockTellsHoldersWithOneNameApart(t *testing.T) {
	server, client := StartRedis(t)
	locker := s.NewLocker(t, client, s.WithHolder("pod-7"))
	stale := s.MustLock(t, locker)
	server.FastForward(TTL)
	s.MustLock(t, locker)

	assert.ErrorIs(t, stale.Unlock(t.Context()), lockcore.ErrStolen)
	assert.True(t, server.Exists(Key))
}

// A deferred Unlock often runs after the request's context has been cancelled.
func (s Suite[K, L, O]) unlockWorksWithCancelledContext(t *testing.T) {
	server, client := StartRedis(t)
	lock := s.MustLock(t, s.NewLocker(t, client))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	assert.NoError(t, lock.Unlock(ctx))
	assert.False(t, server.Exists(Key))
}

func (s Suite[K, L, O]) unlockCanBeRetriedAfterRedisError(t *testing.T) {
	server, client := StartRedis(t)
	lock := s.MustLock(t, s.NewLocker(t, client))

	server.SetError("ERR unavailable")
	assert.ErrorContains(t, lock.Unlock(t.Context()), "unavailable")

	server.SetError("")
	assert.NoError(t, lock.Unlock(t.Context()))
	assert.False(t, server.Exists(Key))
}

// The retry finds no key. The first send may have deleted it, or the lock may have been lost.
func (s Suite[K, L, O]) unlockIsUnconfirmedAfterLostReply(t *testing.T) {
	server, client := StartRedis(t)
	lock := s.MustLock(t, s.NewLocker(t, client))
	Intercept(t, client, "eval", LoseReply)

	assert.ErrorIs(t, lock.Unlock(t.Context()), lockcore.ErrReleaseUnconfirmed)
	assert.False(t, server.Exists(Key))
}

func (s Suite[K, L, O]) doHoldsLockDuringWork(t *testing.T) {
	server, client := StartRedis(t)
	locker := s.NewLocker(t, client, s.WithHolder("pod-7"))

	err := locker.Do(t.Context(), Name, TTL, func(ctx context.Context) error {
		value, err := server.Get(Key)
		assert.Contains(t, value, s.FromContext(ctx).Token())
		assert.Contains(t, value, "pod-7")
		return err
	})
	assert.NoError(t, err)
	assert.False(t, server.Exists(Key))
}

// A bare ERR leaves the outcome unknown, because a proxy may send it after forwarding the command.
func (s Suite[K, L, O]) doSkipsWorkAfterUnknownOutcome(t *testing.T) {
	server, client := StartRedis(t)
	server.SetError("ERR unavailable")

	err := s.NewLocker(t, client).Do(t.Context(), Name, TTL, func(context.Context) error {
		t.Error("the work ran without the lock")
		return nil
	})
	assert.ErrorContains(t, err, "unavailable")
}

func (s Suite[K, L, O]) doReturnsWorkAndUnlockErrors(t *testing.T) {
	server, client := StartRedis(t)
	errDeclined := errors.New("card declined")

	err := s.NewLocker(t, client).Do(t.Context(), Name, TTL, func(context.Context) error {
		server.FastForward(TTL)
		return errDeclined
	})
	assert.ErrorIs(t, err, errDeclined)
	assert.ErrorIs(t, err, lockcore.ErrExpired)
}

func (s Suite[K, L, O]) doReleasesOnPanic(t *testing.T) {
	server, client := StartRedis(t)
	locker := s.NewLocker(t, client)

	assert.PanicsWithValue(t, "bug", func() {
		_ = locker.Do(t.Context(), Name, TTL, func(context.Context) error { panic("bug") })
	})
	assert.False(t, server.Exists(Key))
}

func (s Suite[K, L, O]) keyPrefixReplacesDefault(t *testing.T) {
	server, client := StartRedis(t)
	for _, prefix := range []string{"billing:", ""} {
		lock := s.MustLock(t, s.NewLocker(t, client, s.WithKeyPrefix(prefix)))
		assert.Equal(t, Name, lock.Key())
		assert.True(t, server.Exists(prefix+Name), "prefix %q", prefix)
		assert.Equal(t, Key == prefix+Name, server.Exists(Key), "prefix %q", prefix)

		require.NoError(t, lock.Unlock(t.Context()))
		assert.False(t, server.Exists(prefix+Name), "prefix %q", prefix)
	}
}

// With an empty prefix, the lock shares its key with libraries that use SET NX on the bare name.
func (s Suite[K, L, O]) keyPrefixEmptyExcludesOtherLibraries(t *testing.T) {
	server, client := StartRedis(t)
	require.NoError(t, server.Set(Name, "another library's token"))

	_, err := s.NewLocker(t, client, s.WithKeyPrefix("")).TryLock(t.Context(), Name, TTL)
	assert.ErrorIs(t, err, lockcore.ErrNotAcquired)
}
