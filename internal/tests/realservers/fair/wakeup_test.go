package fair_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/harness/redistest"
)

// rarePolling rules out a waiter's fallbacks: it polls only after 30 to 60 s, or when the key is
// due to expire, and its queue entry lasts for minutes. It still retries an error quickly.
var rarePolling = fair.WithBackoff(10*time.Millisecond, time.Minute)

// startSubscribedWaiter is like startWaiter, but returns only after the waiter's second attempt.
// Subscribing causes that attempt, which could otherwise pass for a wake-up or a poll.
func startSubscribedWaiter(t *testing.T, admin *redis.Client, l *fair.Locker) <-chan time.Time {
	t.Helper()
	before := redistest.CallCount(admin, "eval")
	waiter := startWaiter(t, l)
	awaitSubscription(t, admin)
	retried := func() bool { return redistest.CallCount(admin, "eval") >= before+2 }
	require.Eventually(t, retried, waitTimeout, pollInterval)
	return waiter
}

// The subscription breaks just before the release. The waiter acquires on its next retry.
func TestWaiterPollsAfterLosingItsSubscription(t *testing.T) {
	server := redistest.Start(t)
	admin := server.Client(t)
	held := mustLock(t, fair.New(server.Client(t)))
	waiter := startSubscribedWaiter(t, admin, fair.New(server.Client(t)))

	// Prevent a new subscription, which would wake the waiter.
	require.NoError(t, admin.ACLSetUser(ctx, "default", "-subscribe").Err())
	require.EqualValues(t, 1, admin.ClientKillByFilter(ctx, "TYPE", "pubsub").Val())

	require.Less(t, handOff(t, held, waiter), maxBackoff+slack)
}

func TestReleaseWakesAWaiterOfTheSameClient(t *testing.T) {
	server := redistest.Start(t)
	admin, rdb := server.Client(t), server.Client(t)
	held := mustLock(t, fair.New(rdb))
	waiter := startSubscribedWaiter(t, admin, fair.New(rdb, rarePolling))

	require.Less(t, handOff(t, held, waiter), slack)
}

// A user without pub/sub permissions falls back to polling, and keeps its queue position.
func TestWaiterWithoutPubSubPermissionPolls(t *testing.T) {
	redistest.NeedVersion(t, "6.2", "ACL rules on channels")
	server := redistest.Start(t)
	admin := server.Client(t)
	require.NoError(t, admin.ACLSetUser(ctx, "app", "on", ">pw", "resetchannels",
		"+@read", "+@write", "+eval", "~lock:*", "~queue:*", "~places:*", "+time").Err())
	app := redis.NewClient(&redis.Options{Addr: server.Addr(), Username: "app", Password: "pw"})
	defer app.Close()

	held := mustLock(t, fair.New(app))
	waiter := startWaiter(t, fair.New(app))
	awaitQueueLength(t, admin, 1)
	require.Less(t, handOff(t, held, waiter), maxBackoff+slack)

	held = mustLock(t, fair.New(admin))
	var next *fair.Lock
	var waitErr error
	var wg sync.WaitGroup
	wg.Go(func() { next, waitErr = fair.New(app).Lock(t.Context(), lockName, ttl) })
	awaitQueueLength(t, admin, 1)
	require.NoError(t, held.Unlock(ctx))
	_, err := fair.New(admin, fair.WithRequestTimeout(ttl/3)).TryLock(ctx, lockName, ttl)
	require.ErrorIs(t, err, fair.ErrNotAcquired, "a newcomer must not overtake")
	wg.Wait()
	require.NoError(t, waitErr)
	require.NoError(t, next.Unlock(ctx))
}

// All waiters of one client share a subscription, however many Lockers and keys there are.
func TestWaitersOfOneClientShareASubscription(t *testing.T) {
	const waiters = 20
	server := redistest.Start(t)
	admin, rdb := server.Client(t), server.Client(t)
	waiting, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	for i := range waiters {
		name := fmt.Sprint("order:", i)
		require.NoError(t, admin.Set(ctx, "lock:"+name, "other", time.Minute).Err())
		wg.Go(func() { _, _ = fair.New(rdb, rarePolling).Lock(waiting, name, ttl) })
	}
	allQueued := func() bool { return countQueues(admin) == waiters }
	require.Eventually(t, allQueued, waitTimeout, pollInterval)
	awaitSubscription(t, admin)
	require.Len(t, admin.PubSubChannels(ctx, "wake:*").Val(), 1)

	cancel()
	wg.Wait()
	allLeft := func() bool { return countQueues(admin) == 0 }
	require.Eventually(t, allLeft, waitTimeout, pollInterval, "a cancelled waiter is still queued")
}
