package fair_test

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/testenv"
)

func TestManyWaitersAllAcquire(t *testing.T) {
	testenv.SkipUnlessLong(t)
	waiters := max(100, testenv.LongRunSize(10_000))
	for name, keys := range map[string]int{"one key": 1, "many keys": waiters} {
		t.Run(name, func(t *testing.T) { testManyWaiters(t, waiters, keys) })
	}
}

// testManyWaiters queues all waiters behind busy keys, deletes those keys, and requires that every
// waiter acquires its lock.
func testManyWaiters(t *testing.T, waiters, keys int) {
	server := redistest.Start(t)
	admin := server.Client(t)
	locker := fair.New(server.Client(t),
		fair.WithBackoff(10*time.Millisecond, 10*time.Second),
		fair.WithRequestTimeout(10*time.Second))
	name := func(i int) string { return fmt.Sprint("order:", i%keys+1) }
	for i := range keys {
		require.NoError(t, admin.Set(ctx, "lock:"+name(i), "other", 0).Err())
	}

	var wg sync.WaitGroup
	t.Cleanup(wg.Wait) // t.Context is cancelled first, which stops the waiters
	failures := make(chan error, waiters)
	defer assertNoFailures(t, failures) // deferred, because they also explain an incomplete queue
	for i := range waiters {
		if i%100 == 0 {
			time.Sleep(20 * time.Millisecond) // spread the arrivals
		}
		wg.Go(func() {
			lock, err := locker.Lock(t.Context(), name(i), time.Minute)
			if err == nil {
				err = unlockUnderLoad(t.Context(), lock)
			}
			if err != nil {
				failures <- err
			}
		})
	}
	require.Eventually(t, func() bool {
		return admin.ZCard(ctx, queueKey).Val() == int64(waiters/keys) && countQueues(admin) == keys
	}, time.Minute, 100*time.Millisecond, "not all waiters are in a queue")

	start := time.Now()
	for i := range keys {
		require.NoError(t, admin.Del(ctx, "lock:"+name(i)).Err())
	}
	wg.Wait()
	t.Log("all waiters finished after", time.Since(start))
}

// assertNoFailures reports how many waiters have failed so far, and the first three errors.
func assertNoFailures(t *testing.T, failures <-chan error) {
	count := len(failures)
	var first []error
	for range min(count, 3) {
		first = append(first, <-failures)
	}
	assert.NoError(t, errors.Join(first...), "%d waiters failed", count)
}
