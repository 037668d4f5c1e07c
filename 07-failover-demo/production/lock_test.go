// These tests are copied with the lock. Package coretest has those that all locks share.

package failover_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/lockcore/coretest"
)

const (
	name = coretest.Name
	key  = coretest.Key
	ttl  = coretest.TTL
)

var suite = coretest.Suite[*failover.Locker, *failover.Lock, failover.Option]{
	New:                failover.New,
	FromContext:        failover.FromContext,
	WithBackoff:        failover.WithBackoff,
	WithPatience:       failover.WithPatience,
	WithMaxWait:        failover.WithMaxWait,
	WithHolder:         failover.WithHolder,
	WithKeyPrefix:      failover.WithKeyPrefix,
	WithRenewEvery:     failover.WithRenewEvery,
	WithRequestTimeout: failover.WithRequestTimeout,
	WithMaxHold:        failover.WithMaxHold,
}

func TestBasics(t *testing.T) { suite.RunBasics(t) }

func TestWatchdog(t *testing.T) { suite.RunWatchdog(t) }

func TestQuorum(t *testing.T) { suite.RunQuorum(t) }

func TestFenceIsIncrementedOnceAfterLostReply(t *testing.T) {
	server, client := coretest.StartRedis(t)
	setCounter(t, server, base)
	coretest.Intercept(t, client, "eval", coretest.LoseReply)

	assert.Equal(t, base+1, suite.MustLock(t, suite.NewLocker(t, client)).Fence())
}

func TestFenceIncreasesAfterReleaseAndExpiry(t *testing.T) {
	server, client := coretest.StartRedis(t)
	setCounter(t, server, base)
	locker := suite.NewLocker(t, client)

	first := suite.MustLock(t, locker)
	require.NoError(t, first.Unlock(t.Context()))
	second := suite.MustLock(t, locker)
	server.FastForward(24 * time.Hour)
	third := suite.MustLock(t, locker)

	fences := []int64{first.Fence(), second.Fence(), third.Fence()}
	assert.Equal(t, []int64{base + 1, base + 2, base + 3}, fences)
}

func TestFenceIncreasesAfterDataLoss(t *testing.T) {
	server, client := coretest.StartRedis(t)
	locker := suite.NewLocker(t, client)

	first := suite.MustLock(t, locker)
	server.FlushAll()
	time.Sleep(20 * time.Millisecond) // a restart, during which even a coarse clock moves on
	assert.Greater(t, suite.MustLock(t, locker).Fence(), first.Fence())
}

// The next quorum may include only one of these nodes, so both must store the token.
func TestFenceIsHighestCounterOfQuorum(t *testing.T) {
	servers, clients := startDivergedNodes(t)

	held := suite.MustLock(t, suite.NewQuorumLocker(t, clients))
	assert.Equal(t, base+42, held.Fence())
	assertCounter(t, servers[0], base+42)
	assertCounter(t, servers[1], base+42)
}

func TestFenceIsRejectedByNodeWithNewHolder(t *testing.T) {
	servers, clients := startDivergedNodes(t)
	beforeSettle(clients[0], func() { assert.NoError(t, servers[0].Set(key, "another client")) })

	_, err := suite.NewQuorumLocker(t, clients).TryLock(t.Context(), name, ttl)
	assert.ErrorIs(t, err, failover.ErrNotAcquired)
	assertCounter(t, servers[0], base+1)
}

func TestFenceIsRejectedByNodeWithHigherCounter(t *testing.T) {
	servers, clients := startDivergedNodes(t)
	beforeSettle(clients[0], func() { setCounter(t, servers[0], base+100) })

	_, err := suite.NewQuorumLocker(t, clients).TryLock(t.Context(), name, ttl)
	assert.ErrorIs(t, err, failover.ErrNotAcquired)
	assertCounter(t, servers[0], base+100)
}

// Redis Cluster hashes "a" and "{a}" to the same slot, but they are different locks.
func TestFenceCountersNeverCollide(t *testing.T) {
	server, client := coretest.StartRedis(t)
	for _, prefix := range []string{"lock:", "billing:", ""} {
		locker := suite.NewLocker(t, client, failover.WithKeyPrefix(prefix))
		for _, name := range []string{"a", "{a}", "{a}a", "{}a", "a}"} {
			assert.False(t, server.Exists(locker.CounterKey(name)), "prefix %q, name %q", prefix, name)
			held, err := locker.TryLock(t.Context(), name, ttl)
			require.NoError(t, err)
			server.CheckGet(t, locker.CounterKey(name), fmt.Sprint(held.Fence()))
			require.NoError(t, held.Unlock(t.Context()))
		}
	}
}

func TestCounterKeysAreReserved(t *testing.T) {
	_, client := coretest.StartRedis(t)
	locker := suite.NewLocker(t, client, failover.WithKeyPrefix(""))
	_, err := locker.TryLock(t.Context(), locker.CounterKey("a"), ttl)
	assert.ErrorContains(t, err, "reserved")

	held, err := locker.TryLock(t.Context(), "fence:a", ttl)
	require.NoError(t, err, "without a hash tag, no counter has that key")
	assert.NoError(t, held.Unlock(t.Context()))
}

func TestGuardRejectsLowerTokens(t *testing.T) {
	ctx := t.Context()
	_, client := coretest.StartRedis(t)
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

// A holder can pause for any length of time before it writes.
func TestGuardNeverForgetsItsToken(t *testing.T) {
	const century = 100 * 365 * 24 * time.Hour
	server, client := coretest.StartRedis(t)
	guard := failover.NewGuard(client)
	require.NoError(t, guard.Write(t.Context(), name, "paid", 9))

	server.FastForward(century)
	assert.ErrorIs(t, guard.Write(t.Context(), name, "cancelled", 8), failover.ErrStale)
}

// ErrStale means that nothing was stored, which a rejected retry cannot prove.
func TestGuardReportsUnknownOutcomeAfterLostReply(t *testing.T) {
	server, client := coretest.StartRedis(t)
	nextHolder := failover.NewGuard(coretest.Connect(t, server))
	coretest.Intercept(t, client, "eval", func(send func() error) error {
		err := coretest.LoseReply(send)
		assert.NoError(t, nextHolder.Write(t.Context(), name, "shipped", 2))
		return err
	})

	err := failover.NewGuard(client).Write(t.Context(), name, "paid", 1)
	assert.ErrorContains(t, err, "outcome unknown")
	assert.NotErrorIs(t, err, failover.ErrStale)
}

// counterKey returns the key of the fencing counter, whose form depends on the key prefix.
func counterKey(t *testing.T, server *miniredis.Miniredis) string {
	return suite.NewLocker(t, coretest.Connect(t, server)).CounterKey(name)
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
	servers, clients := coretest.StartNodes(t, 3)
	setCounter(t, servers[0], base)
	setCounter(t, servers[1], base+41)
	servers[2].SetError("ERR unavailable")
	return servers, clients
}

// beforeSettle calls fn between the two rounds of an acquisition.
func beforeSettle(client redis.UniversalClient, fn func()) {
	client.AddHook(coretest.Hook(func(cmd redis.Cmder, send func() error) error {
		if cmd.Name() == "eval" && strings.HasPrefix(cmd.Args()[1].(string), "-- settle:") {
			fn()
		}
		return send()
	}))
}
