// These tests use only the exported API and miniredis, an in-process Redis, so the same techniques
// work for any lock. Keys in miniredis expire only when a test calls FastForward, SetError
// simulates an outage, and a go-redis hook injects a fault at an exact command (see intercept).
//
// Tests that do not concern the quorum use a single node.

package failover_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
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
	locker := newLocker(t, client)

	lock := mustLock(t, locker)
	assert.Equal(t, name, lock.Key())
	assert.Equal(t, ttl, server.TTL(key))
	server.CheckGet(t, key, lock.Token())

	_, err := locker.TryLock(t.Context(), name, ttl)
	assert.ErrorIs(t, err, failover.ErrNotAcquired)

	other, err := locker.TryLock(t.Context(), "order:2", ttl)
	require.NoError(t, err, "different names are independent")
	require.NoError(t, other.Unlock(t.Context()))

	require.NoError(t, lock.Unlock(t.Context()))
	assert.False(t, server.Exists(key))
	assert.ErrorIs(t, lock.Unlock(t.Context()), failover.ErrNotHeld, "second Unlock")
}

func TestTryLockRejectsInvalidInput(t *testing.T) {
	server, client := startRedis(t)
	tests := []struct {
		problem string
		locker  *failover.Locker
		name    string
		ttl     time.Duration
	}{
		{"empty name", newLocker(t, client), "", ttl},
		{"zero TTL", newLocker(t, client), name, 0},
		{"zero backoff", newLocker(t, client, failover.WithBackoff(0, 0)), name, ttl},
		{"renewal too late", newLocker(t, client, failover.WithRenewEvery(ttl)), name, ttl},
		{"TTL above max hold", newLocker(t, client, failover.WithMaxHold(ttl/2)), name, ttl},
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

	lock, err := newLocker(t, client).TryLock(t.Context(), name, ttl)
	assert.Nil(t, lock)
	assert.ErrorContains(t, err, "unavailable")
	assert.NotErrorIs(t, err, failover.ErrNotAcquired, "an outage is not contention")
}

func TestTryLockSurvivesLostReply(t *testing.T) {
	server, client := startRedis(t)
	setCounter(t, server, base)
	intercept(t, client, "eval", loseReply)

	lock, err := newLocker(t, client).TryLock(t.Context(), name, ttl)
	require.NoError(t, err, "the retry recognises its own token")
	assert.Equal(t, base+1, lock.Fence(), "the counter is incremented once")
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

	_, err := newLocker(t, client).TryLock(ctx, name, ttl)
	assert.ErrorIs(t, err, context.Canceled)
	assert.Eventually(t, func() bool { return !server.Exists(key) }, waitFor, tick)
}

func TestTryLockTimesOutWhenRedisHangs(t *testing.T) {
	_, client := startRedis(t)
	client.AddHook(hook(func(redis.Cmder, func() error) error {
		<-t.Context().Done()
		return redis.ErrClosed
	}))
	locker := newLocker(t, client, failover.WithRequestTimeout(10*time.Millisecond))

	_, err := locker.TryLock(t.Context(), name, ttl)
	assert.Error(t, err)
	assert.NotErrorIs(t, err, failover.ErrNotAcquired)
}

// Without mutual exclusion, concurrent read-modify-write cycles would lose updates.
func TestLockPreventsLostUpdates(t *testing.T) {
	const workers = 8
	server, client := startRedis(t)
	require.NoError(t, server.Set("count", "0"))
	locker := newLocker(t, client, failover.WithBackoff(time.Millisecond, 20*time.Millisecond))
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

	_, err := newLocker(t, client).Lock(ctx, name, ttl)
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

	lock, err := newLocker(t, client).Lock(t.Context(), name, ttl)
	require.NoError(t, err)
	assert.NoError(t, lock.Unlock(t.Context()))
}

func TestUnlockReportsExpiry(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, newLocker(t, client))

	server.FastForward(ttl)
	assert.ErrorIs(t, lock.Unlock(t.Context()), failover.ErrExpired)
}

func TestUnlockKeepsNextHoldersLock(t *testing.T) {
	server, client := startRedis(t)
	locker := newLocker(t, client)
	stale := mustLock(t, locker)
	server.FastForward(ttl)
	next := mustLock(t, locker)

	assert.ErrorIs(t, stale.Unlock(t.Context()), failover.ErrStolen)
	assert.NoError(t, next.Unlock(t.Context()))
}

// A deferred Unlock often runs after the request's context has been cancelled.
func TestUnlockWorksWithCancelledContext(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, newLocker(t, client))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	assert.NoError(t, lock.Unlock(ctx))
	assert.False(t, server.Exists(key))
}

func TestUnlockCanBeRetriedAfterRedisError(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, newLocker(t, client))

	server.SetError("ERR unavailable")
	assert.ErrorContains(t, lock.Unlock(t.Context()), "unavailable")

	server.SetError("")
	assert.NoError(t, lock.Unlock(t.Context()))
	assert.False(t, server.Exists(key))
}

// The retry finds no key. The first send may have deleted it, or the lock may have been lost.
func TestUnlockIsUnconfirmedAfterLostReply(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, newLocker(t, client))
	intercept(t, client, "eval", loseReply)

	assert.ErrorIs(t, lock.Unlock(t.Context()), failover.ErrReleaseUnconfirmed)
	assert.False(t, server.Exists(key))
}

func TestDoHoldsLockDuringWork(t *testing.T) {
	server, client := startRedis(t)
	locker := newLocker(t, client, failover.WithHolder("pod-7"))

	err := locker.Do(t.Context(), name, ttl, func(ctx context.Context) error {
		value, err := server.Get(key)
		assert.Contains(t, value, failover.FromContext(ctx).Token())
		assert.Contains(t, value, "pod-7")
		return err
	})
	assert.NoError(t, err)
	assert.False(t, server.Exists(key))
}

func TestDoReturnsWorkAndUnlockErrors(t *testing.T) {
	server, client := startRedis(t)
	errDeclined := errors.New("card declined")

	err := newLocker(t, client).Do(t.Context(), name, ttl, func(context.Context) error {
		server.FastForward(ttl)
		return errDeclined
	})
	assert.ErrorIs(t, err, errDeclined)
	assert.ErrorIs(t, err, failover.ErrExpired)
}

func TestDoReleasesOnPanic(t *testing.T) {
	server, client := startRedis(t)
	locker := newLocker(t, client)

	assert.PanicsWithValue(t, "bug", func() {
		_ = locker.Do(t.Context(), name, ttl, func(context.Context) error { panic("bug") })
	})
	assert.False(t, server.Exists(key))
}

// To test how your own code handles a lost lock, renew often and delete the key.
func TestDoCancelsWorkWhenLockIsLost(t *testing.T) {
	server, client := startRedis(t)
	locker := newLocker(t, client, failover.WithRenewEvery(tick))

	err := locker.Do(t.Context(), name, ttl, func(ctx context.Context) error {
		server.Del(key)
		awaitDone(t, ctx)
		return ctx.Err()
	})
	assert.ErrorIs(t, err, failover.ErrLockLost)
	assert.False(t, server.Exists(key), "a renewal must not recreate the key")
}

func TestWatchdogRenewsUntilUnlock(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, newLocker(t, client, failover.WithRenewEvery(tick)))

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
	locker := newLocker(t, client, failover.WithRequestTimeout(shortTTL/2))
	lock, err := locker.Lock(t.Context(), name, shortTTL)
	require.NoError(t, err)

	server.SetError("ERR unavailable")
	awaitDone(t, lock.Context())
	assert.ErrorIs(t, context.Cause(lock.Context()), failover.ErrLockLost)
}

func TestWatchdogStopsAtMaxHold(t *testing.T) {
	_, client := startRedis(t)
	locker := newLocker(t, client,
		failover.WithRequestTimeout(shortTTL/2), failover.WithMaxHold(shortTTL))
	lock, err := locker.Lock(t.Context(), name, shortTTL)
	require.NoError(t, err)

	awaitDone(t, lock.Context())
	assert.ErrorIs(t, context.Cause(lock.Context()), failover.ErrLockLost)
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
	lock := mustLock(t, newLocker(t, client))
	assert.LessOrEqual(t, lock.Until().Sub(sent), ttl-margin, "after acquiring")

	intercept(t, client, "eval", recordSendTime)
	require.NoError(t, lock.Extend(t.Context(), ttl))
	assert.LessOrEqual(t, lock.Until().Sub(sent), ttl-margin, "after renewing")
}

func TestExtendMovesTTLAndDeadline(t *testing.T) {
	server, client := startRedis(t)
	lock := mustLock(t, newLocker(t, client))

	require.NoError(t, lock.Extend(t.Context(), time.Hour))
	assert.Greater(t, time.Until(lock.Until()), 50*time.Minute)
	assert.Error(t, lock.Extend(t.Context(), 0), "a zero TTL would delete the key")
	assert.Equal(t, time.Hour, server.TTL(key))

	require.NoError(t, lock.Unlock(t.Context()))
	assert.ErrorIs(t, lock.Extend(t.Context(), ttl), failover.ErrNotHeld)
}

// The reply may never arrive, so a shorter TTL must apply before the command is sent.
func TestExtendShortensDeadlineBeforeSending(t *testing.T) {
	_, client := startRedis(t)
	lock := mustLock(t, newLocker(t, client))
	require.NoError(t, lock.Extend(t.Context(), time.Hour))

	intercept(t, client, "eval", func(send func() error) error {
		assert.Less(t, time.Until(lock.Until()), ttl)
		return send()
	})
	assert.NoError(t, lock.Extend(t.Context(), ttl))
}

func TestExtendKeepsNextHoldersTTL(t *testing.T) {
	server, client := startRedis(t)
	locker := newLocker(t, client)
	stale := mustLock(t, locker)
	server.FastForward(ttl)
	mustLock(t, locker)

	require.ErrorIs(t, stale.Extend(t.Context(), time.Hour), failover.ErrStolen)
	assert.Equal(t, ttl, server.TTL(key))
	assert.ErrorIs(t, context.Cause(stale.Context()), failover.ErrLockLost)
}

func TestKeyPrefixReplacesDefault(t *testing.T) {
	server, client := startRedis(t)
	for _, prefix := range []string{"billing:", ""} {
		lock := mustLock(t, newLocker(t, client, failover.WithKeyPrefix(prefix)))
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

	_, err := newLocker(t, client, failover.WithKeyPrefix("")).TryLock(t.Context(), name, ttl)
	assert.ErrorIs(t, err, failover.ErrNotAcquired)
}

func TestQuorumNeedsMoreThanHalf(t *testing.T) {
	defer log.SetOutput(log.Writer())
	log.SetOutput(io.Discard) // New warns about an even number of nodes.

	// Once a node is busy, an attempt waits only briefly for the last ones. On a loaded machine,
	// success can therefore take a retry.
	tests := []struct {
		nodes, busy int
		maxWait     time.Duration
		want        error
	}{
		{3, 1, waitFor, nil},
		{3, 2, 0, failover.ErrNotAcquired},
		{4, 2, 0, failover.ErrNotAcquired},
		{5, 2, waitFor, nil},
		{5, 3, 0, failover.ErrNotAcquired},
	}
	for _, tt := range tests {
		servers, clients := startNodes(t, tt.nodes)
		for _, server := range servers[:tt.busy] {
			require.NoError(t, server.Set(key, "another client"))
		}

		locker := newQuorumLocker(t, clients, failover.WithMaxWait(tt.maxWait))
		lock, err := locker.Lock(t.Context(), name, ttl)
		assert.ErrorIs(t, err, tt.want, "%d of %d nodes busy", tt.busy, tt.nodes)
		if err == nil {
			assert.NoError(t, lock.Unlock(t.Context()))
		}
		for _, server := range servers[tt.busy:] {
			assert.Eventually(t, func() bool { return !server.Exists(key) }, waitFor, tick)
		}
	}
}

func TestQuorumToleratesOnlyMinorityOutage(t *testing.T) {
	servers, clients := startNodes(t, 3)
	locker := newQuorumLocker(t, clients)

	servers[0].SetError("ERR unavailable")
	lock := mustLock(t, locker)
	assert.NoError(t, lock.Extend(t.Context(), ttl))
	assert.NoError(t, lock.Unlock(t.Context()))

	servers[1].SetError("ERR unavailable")
	_, err := locker.TryLock(t.Context(), name, ttl)
	assert.ErrorContains(t, err, "unavailable")
	assert.NotErrorIs(t, err, failover.ErrNotAcquired)
}

func TestQuorumLossCancelsContext(t *testing.T) {
	servers, clients := startNodes(t, 3)
	lock := mustLock(t, newQuorumLocker(t, clients))
	awaitKey(t, servers)

	servers[0].Del(key)
	servers[1].Del(key)
	assert.ErrorIs(t, lock.Extend(t.Context(), ttl), failover.ErrNotHeld)
	awaitDone(t, lock.Context())
	assert.ErrorIs(t, context.Cause(lock.Context()), failover.ErrLockLost)
}

func TestNewRejectsInvalidNodes(t *testing.T) {
	servers, clients := startNodes(t, 2)
	for problem, nodes := range map[string][]redis.UniversalClient{
		"no nodes":          nil,
		"nil node":          {clients[0], clients[1], nil},
		"same server twice": {clients[0], clients[1], connect(t, servers[0])},
	} {
		_, err := failover.New(nodes)
		assert.Error(t, err, problem)
	}
}

func TestFenceIncreasesAfterReleaseAndExpiry(t *testing.T) {
	server, client := startRedis(t)
	setCounter(t, server, base)
	locker := newLocker(t, client)

	first := mustLock(t, locker)
	require.NoError(t, first.Unlock(t.Context()))
	second := mustLock(t, locker)
	server.FastForward(24 * time.Hour)
	third := mustLock(t, locker)

	fences := []int64{first.Fence(), second.Fence(), third.Fence()}
	assert.Equal(t, []int64{base + 1, base + 2, base + 3}, fences)
}

func TestFenceIncreasesAfterDataLoss(t *testing.T) {
	server, client := startRedis(t)
	locker := newLocker(t, client)

	first := mustLock(t, locker)
	server.FlushAll()
	time.Sleep(20 * time.Millisecond) // a restart, during which even a coarse clock moves on
	assert.Greater(t, mustLock(t, locker).Fence(), first.Fence())
}

// The next quorum may include only one of these nodes, so both must store the token.
func TestFenceIsHighestCounterOfQuorum(t *testing.T) {
	servers, clients := startDivergedNodes(t)

	lock := mustLock(t, newQuorumLocker(t, clients))
	assert.Equal(t, base+42, lock.Fence())
	assertCounter(t, servers[0], base+42)
	assertCounter(t, servers[1], base+42)
}

func TestFenceIsRejectedByNodeWithNewHolder(t *testing.T) {
	servers, clients := startDivergedNodes(t)
	beforeSettle(clients[0], func() { assert.NoError(t, servers[0].Set(key, "another client")) })

	_, err := newQuorumLocker(t, clients).TryLock(t.Context(), name, ttl)
	assert.ErrorIs(t, err, failover.ErrNotAcquired)
	assertCounter(t, servers[0], base+1)
}

func TestFenceIsRejectedByNodeWithHigherCounter(t *testing.T) {
	servers, clients := startDivergedNodes(t)
	beforeSettle(clients[0], func() { setCounter(t, servers[0], base+100) })

	_, err := newQuorumLocker(t, clients).TryLock(t.Context(), name, ttl)
	assert.ErrorIs(t, err, failover.ErrNotAcquired)
	assertCounter(t, servers[0], base+100)
}

// Redis Cluster hashes "a" and "{a}" to the same slot, but they are different locks.
func TestFenceCountersNeverCollide(t *testing.T) {
	server, client := startRedis(t)
	for _, prefix := range []string{"lock:", "billing:", ""} {
		locker := newLocker(t, client, failover.WithKeyPrefix(prefix))
		for _, name := range []string{"a", "{a}", "{a}a", "{}a", "a}"} {
			assert.False(t, server.Exists(locker.CounterKey(name)), "prefix %q, name %q", prefix, name)
			lock, err := locker.TryLock(t.Context(), name, ttl)
			require.NoError(t, err)
			server.CheckGet(t, locker.CounterKey(name), fmt.Sprint(lock.Fence()))
			require.NoError(t, lock.Unlock(t.Context()))
		}
	}
}

func TestGuardRejectsLowerTokens(t *testing.T) {
	ctx := t.Context()
	_, client := startRedis(t)
	guard := failover.NewGuard(client)
	require.NoError(t, guard.Write(ctx, name, "paid", 9))
	require.NoError(t, guard.Write(ctx, name, "shipped", 9), "a holder can write twice")
	assert.ErrorIs(t, guard.Write(ctx, name, "cancelled", 8), failover.ErrStale)

	value, err := guard.Read(ctx, name, 10)
	require.NoError(t, err)
	assert.Equal(t, "shipped", value)
	assert.ErrorIs(t, guard.Write(ctx, name, "cancelled", 9), failover.ErrStale, "reads fence too")
	_, err = guard.Read(ctx, name, 9)
	assert.ErrorIs(t, err, failover.ErrStale)

	assert.Error(t, guard.Write(ctx, "order:2", "paid", 0), "tokens start at 1")
}

// ErrStale means that nothing was stored, which a rejected retry cannot prove.
func TestGuardReportsUnknownOutcomeAfterLostReply(t *testing.T) {
	server, client := startRedis(t)
	nextHolder := failover.NewGuard(connect(t, server))
	intercept(t, client, "eval", func(send func() error) error {
		err := loseReply(send)
		assert.NoError(t, nextHolder.Write(t.Context(), name, "shipped", 2))
		return err
	})

	err := failover.NewGuard(client).Write(t.Context(), name, "paid", 1)
	assert.ErrorContains(t, err, "outcome unknown")
	assert.NotErrorIs(t, err, failover.ErrStale)
}

// counterKey returns the key of the fencing counter, whose form depends on the key prefix.
func counterKey(t *testing.T, server *miniredis.Miniredis) string {
	return newLocker(t, connect(t, server)).CounterKey(name)
}

func assertCounter(t *testing.T, server *miniredis.Miniredis, want int64) {
	server.CheckGet(t, counterKey(t, server), fmt.Sprint(want))
}

// base is a counter that is ahead of any clock, so that each acquisition adds exactly 1.
const base int64 = 1 << 52

func setCounter(t *testing.T, server *miniredis.Miniredis, value int64) {
	assert.NoError(t, server.Set(counterKey(t, server), fmt.Sprint(value)))
}

// startDivergedNodes starts three nodes. The last is down, so a quorum needs the first two, and
// their counters differ by 41, so agreeing on a token needs a second round.
func startDivergedNodes(t *testing.T) ([]*miniredis.Miniredis, []redis.UniversalClient) {
	t.Helper()
	servers, clients := startNodes(t, 3)
	setCounter(t, servers[0], base)
	setCounter(t, servers[1], base+41)
	servers[2].SetError("ERR unavailable")
	return servers, clients
}

// beforeSettle calls fn between the two rounds of an acquisition.
func beforeSettle(client redis.UniversalClient, fn func()) {
	client.AddHook(hook(func(cmd redis.Cmder, send func() error) error {
		if cmd.Name() == "eval" && strings.HasPrefix(cmd.Args()[1].(string), "-- settle:") {
			fn()
		}
		return send()
	}))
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

func startNodes(t *testing.T, n int) ([]*miniredis.Miniredis, []redis.UniversalClient) {
	servers := make([]*miniredis.Miniredis, n)
	clients := make([]redis.UniversalClient, n)
	for i := range n {
		servers[i], clients[i] = startRedis(t)
	}
	return servers, clients
}

// newQuorumLocker returns a Locker whose timeouts tolerate a loaded test machine.
func newQuorumLocker(t *testing.T, nodes []redis.UniversalClient,
	opts ...failover.Option) *failover.Locker {
	t.Helper()
	defaults := []failover.Option{
		failover.WithRequestTimeout(ttl / 2),
		failover.WithPatience(waitFor),
	}
	locker, err := failover.New(nodes, append(defaults, opts...)...)
	require.NoError(t, err)
	return locker
}

// newLocker returns a Locker with a single node.
func newLocker(t *testing.T, client *redis.Client, opts ...failover.Option) *failover.Locker {
	t.Helper()
	return newQuorumLocker(t, []redis.UniversalClient{client}, opts...)
}

// awaitKey waits until every server has the key. TryLock returns as soon as a majority does.
func awaitKey(t *testing.T, servers []*miniredis.Miniredis) {
	t.Helper()
	for _, server := range servers {
		require.Eventually(t, func() bool { return server.Exists(key) }, waitFor, tick)
	}
}

func mustLock(t *testing.T, locker *failover.Locker) *failover.Lock {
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
