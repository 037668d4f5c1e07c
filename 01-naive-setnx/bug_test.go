// To reproduce a race without relying on the scheduler, run the second client from inside the
// first one's critical section. The helpers are in lock_test.go.

package naivesetnx_test

import (
	"sync"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	naivesetnx "example.com/redislock/01-naive-setnx"
)

// The bug: each process has its own mutex, so both sell the last item.
func TestBug_LocalMutexSellsLastItemTwice(t *testing.T) {
	stock, sold := 1, 0
	sell := func(mu *sync.Mutex, afterRead func()) {
		if !mu.TryLock() {
			return
		}
		defer mu.Unlock()
		left := stock
		afterRead()
		if left > 0 {
			stock = left - 1
			sold++
		}
	}

	var processA, processB sync.Mutex
	sell(&processA, func() { sell(&processB, func() {}) })

	assert.Equal(t, 2, sold)
}

// The fix: the same interleaving, but both processes lock the same key in Redis.
func TestFix_RedisLockSellsLastItemOnce(t *testing.T) {
	stock, sold := 1, 0
	sell := func(rdb *redis.Client, afterRead func()) {
		acquired, err := naivesetnx.Acquire(t.Context(), rdb, "lock:item:7", ttl)
		require.NoError(t, err)
		if !acquired {
			return
		}
		left := stock
		afterRead()
		if left > 0 {
			stock = left - 1
			sold++
		}
		require.NoError(t, naivesetnx.Release(t.Context(), rdb, "lock:item:7"))
	}

	server := miniredis.RunT(t)
	processA, processB := connect(t, server), connect(t, server)
	sell(processA, func() { sell(processB, func() {}) })

	assert.Equal(t, 1, sold)
}
