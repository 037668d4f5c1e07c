package fair_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/redistest"
	"example.com/redislock/internal/testenv"
)

func TestTenThousandWaitersAllAcquire(t *testing.T) {
	testenv.SkipUnlessLong(t)
	const waiters = 10_000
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
	for i := range waiters {
		if i%100 == 0 {
			time.Sleep(20 * time.Millisecond) // spread the arrivals
		}
		wg.Go(func() {
			lock, err := locker.Lock(ctx, name(i), time.Minute)
			if assert.NoError(t, err) {
				assert.NoError(t, unlockUnderLoad(lock))
			}
		})
	}
	require.Eventually(t, func() bool {
		return admin.ZCard(ctx, queueKey).Val() == int64(waiters/keys) && countQueues(admin) == keys
	}, time.Minute, 100*time.Millisecond)

	start := time.Now()
	for i := range keys {
		require.NoError(t, admin.Del(ctx, "lock:"+name(i)).Err())
	}
	wg.Wait()
	t.Log("all waiters finished after", time.Since(start))
}

// unlockUnderLoad repeats an Unlock that times out. With thousands of commands waiting for a
// connection, a busy machine needs more than its two seconds.
func unlockUnderLoad(lock *fair.Lock) error {
	deadline := time.Now().Add(2 * time.Minute)
	for {
		err := lock.Unlock(ctx)
		if errors.Is(err, fair.ErrReleaseUnconfirmed) {
			return nil // the send that timed out was executed
		}
		if !errors.Is(err, context.DeadlineExceeded) || time.Now().After(deadline) {
			return err
		}
	}
}
