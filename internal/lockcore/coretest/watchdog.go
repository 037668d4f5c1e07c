package coretest

import (
	"context"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/lockcore"
)

// shortTTL is for the tests that wait for a real deadline.
const shortTTL = 300 * time.Millisecond

// RunWatchdog tests a lock that renews its lease.
func (s Suite[K, L, O]) RunWatchdog(t *testing.T) {
	t.Run("TryLockRejectsInvalidRenewal", s.tryLockRejectsInvalidRenewal)
	t.Run("TryLockTimesOutWhenRedisHangs", s.tryLockTimesOutWhenRedisHangs)
	t.Run("DoCancelsWorkWhenLockIsLost", s.doCancelsWorkWhenLockIsLost)
	t.Run("DoHoldsLockUntilCancelledWorkReturns", s.doHoldsLockUntilCancelledWorkReturns)
	t.Run("WatchdogRenewsUntilUnlock", s.watchdogRenewsUntilUnlock)
	t.Run("WatchdogCancelsContextDuringOutage", s.watchdogCancelsContextDuringOutage)
	t.Run("WatchdogStopsAtMaxHold", s.watchdogStopsAtMaxHold)
	t.Run("DeadlineCountsFromSendTime", s.deadlineCountsFromSendTime)
	t.Run("DeadlineCountsFromFirstSend", s.deadlineCountsFromFirstSend)
	t.Run("ExtendMovesTTLAndDeadline", s.extendMovesTTLAndDeadline)
	t.Run("ExtendShortensDeadlineBeforeSending", s.extendShortensDeadlineBeforeSending)
	t.Run("ExtendKeepsNextHoldersTTL", s.extendKeepsNextHoldersTTL)
	t.Run("ExtendUsesKeyPrefix", s.extendUsesKeyPrefix)
}

func (s Suite[K, L, O]) tryLockRejectsInvalidRenewal(t *testing.T) {
	server, client := StartRedis(t)
	_, err := s.NewLocker(t, client, s.WithRenewEvery(TTL)).TryLock(t.Context(), Name, TTL)
	assert.Error(t, err, "renewal too late")
	_, err = s.NewLocker(t, client, s.WithMaxHold(TTL/2)).TryLock(t.Context(), Name, TTL)
	assert.Error(t, err, "TTL above max hold")
	assert.Zero(t, server.CommandCount(), "nothing is sent")
}

func (s Suite[K, L, O]) tryLockTimesOutWhenRedisHangs(t *testing.T) {
	_, client := StartRedis(t)
	client.AddHook(Hook(func(redis.Cmder, func() error) error {
		<-t.Context().Done()
		return redis.ErrClosed
	}))
	locker := s.NewLocker(t, client, s.WithRequestTimeout(10*time.Millisecond))

	_, err := locker.TryLock(t.Context(), Name, TTL)
	assert.Error(t, err)
	assert.NotErrorIs(t, err, lockcore.ErrNotAcquired)
}

// To test how your own code handles a lost lock, renew often and delete the key.
func (s Suite[K, L, O]) doCancelsWorkWhenLockIsLost(t *testing.T) {
	server, client := StartRedis(t)
	locker := s.NewLocker(t, client, s.WithRenewEvery(Tick))

	err := locker.Do(t.Context(), Name, TTL, func(ctx context.Context) error {
		server.Del(Key)
		awaitDone(t, ctx)
		return ctx.Err()
	})
	assert.ErrorIs(t, err, lockcore.ErrLockLost)
	assert.False(t, server.Exists(Key), "a renewal must not recreate the key")
}

// Cancellation only asks the work to stop. Until it has, it needs the lock.
func (s Suite[K, L, O]) doHoldsLockUntilCancelledWorkReturns(t *testing.T) {
	server, client := StartRedis(t)
	locker := s.NewLocker(t, client, s.WithRenewEvery(Tick))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	err := locker.Do(ctx, Name, TTL, func(context.Context) error {
		cancel()
		awaitRenewals(t, server)
		return nil
	})
	assert.NoError(t, err)
	assert.False(t, server.Exists(Key))
}

func (s Suite[K, L, O]) watchdogRenewsUntilUnlock(t *testing.T) {
	server, client := StartRedis(t)
	lock := s.mustLockRenewed(t, s.NewLocker(t, client, s.WithRenewEvery(Tick)))

	awaitRenewals(t, server)
	assert.NoError(t, lock.Context().Err())

	require.NoError(t, lock.Unlock(t.Context()))
	assert.ErrorIs(t, context.Cause(lock.Context()), context.Canceled)
}

func (s Suite[K, L, O]) watchdogCancelsContextDuringOutage(t *testing.T) {
	server, client := StartRedis(t)
	locker := s.NewLocker(t, client, s.WithRequestTimeout(shortTTL/2))
	acquired, err := locker.Lock(t.Context(), Name, shortTTL)
	require.NoError(t, err)
	lock := renewed(acquired)

	server.SetError("ERR unavailable")
	awaitDone(t, lock.Context())
	assert.ErrorIs(t, context.Cause(lock.Context()), lockcore.ErrLockLost)
}

func (s Suite[K, L, O]) watchdogStopsAtMaxHold(t *testing.T) {
	_, client := StartRedis(t)
	locker := s.NewLocker(t, client,
		s.WithRequestTimeout(shortTTL/2), s.WithMaxHold(shortTTL))
	acquired, err := locker.Lock(t.Context(), Name, shortTTL)
	require.NoError(t, err)
	lock := renewed(acquired)

	awaitDone(t, lock.Context())
	assert.ErrorIs(t, context.Cause(lock.Context()), lockcore.ErrLockLost)
}

// Redis may start the TTL as soon as a command is sent, however long the reply takes.
func (s Suite[K, L, O]) deadlineCountsFromSendTime(t *testing.T) {
	s.checkDeadlines(t, func(send func() error) error { return send() })
}

// A send whose reply is lost may have started the TTL, so a resend must not move the deadline.
func (s Suite[K, L, O]) deadlineCountsFromFirstSend(t *testing.T) {
	s.checkDeadlines(t, LoseReply)
}

// checkDeadlines passes the first send of an acquire and of a renewal to deliver, and checks that
// the deadline counts from that send.
func (s Suite[K, L, O]) checkDeadlines(t *testing.T, deliver func(send func() error) error) {
	const margin = TTL/100 + 2*time.Millisecond
	_, client := StartRedis(t)
	var sent time.Time
	recordSendTime := func(send func() error) error {
		sent = time.Now()
		for !time.Now().After(sent) { // On a coarse clock, a later time could equal sent.
			time.Sleep(Tick)
		}
		return deliver(send)
	}

	Intercept(t, client, "eval", recordSendTime)
	lock := s.mustLockRenewed(t, s.NewLocker(t, client))
	assert.LessOrEqual(t, lock.Until().Sub(sent), TTL-margin, "after acquiring")

	Intercept(t, client, "eval", recordSendTime)
	require.NoError(t, lock.Extend(t.Context(), TTL))
	assert.LessOrEqual(t, lock.Until().Sub(sent), TTL-margin, "after renewing")
}

func (s Suite[K, L, O]) extendMovesTTLAndDeadline(t *testing.T) {
	server, client := StartRedis(t)
	lock := s.mustLockRenewed(t, s.NewLocker(t, client))

	require.NoError(t, lock.Extend(t.Context(), time.Hour))
	assert.Greater(t, time.Until(lock.Until()), 50*time.Minute)
	assert.Error(t, lock.Extend(t.Context(), 0), "a zero TTL would delete the key")
	assert.Equal(t, time.Hour, server.TTL(Key))

	require.NoError(t, lock.Unlock(t.Context()))
	assert.ErrorIs(t, lock.Extend(t.Context(), TTL), lockcore.ErrNotHeld)
}

// The reply may never arrive, so a shorter TTL must apply before the command is sent.
func (s Suite[K, L, O]) extendShortensDeadlineBeforeSending(t *testing.T) {
	_, client := StartRedis(t)
	lock := s.mustLockRenewed(t, s.NewLocker(t, client))
	require.NoError(t, lock.Extend(t.Context(), time.Hour))

	Intercept(t, client, "eval", func(send func() error) error {
		assert.Less(t, time.Until(lock.Until()), TTL)
		return send()
	})
	assert.NoError(t, lock.Extend(t.Context(), TTL))
}

func (s Suite[K, L, O]) extendKeepsNextHoldersTTL(t *testing.T) {
	server, client := StartRedis(t)
	locker := s.NewLocker(t, client)
	stale := s.mustLockRenewed(t, locker)
	server.FastForward(TTL)
	s.mustLockRenewed(t, locker)

	require.ErrorIs(t, stale.Extend(t.Context(), time.Hour), lockcore.ErrStolen)
	assert.Equal(t, TTL, server.TTL(Key))
	assert.ErrorIs(t, context.Cause(stale.Context()), lockcore.ErrLockLost)
}

func (s Suite[K, L, O]) extendUsesKeyPrefix(t *testing.T) {
	server, client := StartRedis(t)
	for _, prefix := range []string{"billing:", ""} {
		lock := s.mustLockRenewed(t, s.NewLocker(t, client, s.WithKeyPrefix(prefix)))
		require.NoError(t, lock.Extend(t.Context(), time.Hour))
		assert.Equal(t, time.Hour, server.TTL(prefix+Name))
	}
}

type renewedLock interface {
	Lock
	Context() context.Context
	Until() time.Time
	Extend(ctx context.Context, ttl time.Duration) error
}

func renewed(lock Lock) renewedLock { return lock.(renewedLock) }

func (s Suite[K, L, O]) mustLockRenewed(t *testing.T, locker K) renewedLock {
	t.Helper()
	return renewed(s.MustLock(t, locker))
}

// awaitRenewals lets more than a TTL pass in Redis, and requires that renewals keep the key.
func awaitRenewals(t *testing.T, server *miniredis.Miniredis) {
	t.Helper()
	renewedOrGone := func() bool { return server.TTL(Key) == TTL || !server.Exists(Key) }
	for range 3 {
		server.FastForward(TTL / 2)
		require.Eventually(t, renewedOrGone, WaitFor, Tick)
		require.True(t, server.Exists(Key), "the key is gone, although the holder is still working")
	}
}

func awaitDone(t *testing.T, ctx context.Context) {
	t.Helper()
	select {
	case <-ctx.Done():
	case <-time.After(WaitFor):
		t.Fatal("the context was not cancelled")
	}
}
