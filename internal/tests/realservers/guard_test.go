package realservers_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/redistest"
)

// With a hung server, a Guard call whose deadline has passed does not wait for the ReadTimeout.
// Covers A3 in docs/faults.md.
func TestGuardReturnsWhenRedisHangs(t *testing.T) {
	server := redistest.Start(t)
	const readTimeout = time.Minute
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr(), ReadTimeout: readTimeout})
	defer func() { require.NoError(t, rdb.Close()) }()
	guard := failover.NewGuard(rdb)
	require.NoError(t, guard.Write(ctx, "stock", "100", 1))
	server.Hang()
	defer server.Resume()
	short, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	start := time.Now()
	require.ErrorIs(t, guard.Write(short, "stock", "99", 1), context.DeadlineExceeded)
	require.Less(t, time.Since(start), readTimeout)
}

// When two holders write concurrently, the value with the higher token always remains.
// Covers F3 in docs/faults.md.
func TestGuardKeepsNewerOfConcurrentWrites(t *testing.T) {
	server := redistest.Start(t)
	older, newer := failover.NewGuard(server.Client(t)), failover.NewGuard(server.Client(t))
	for i := range 1000 {
		key := fmt.Sprint("stock", i)
		var errOld, errNew error
		var wg sync.WaitGroup
		wg.Go(func() { errOld = older.Write(ctx, key, "old", 1) })
		wg.Go(func() { errNew = newer.Write(ctx, key, "new", 2) })
		wg.Wait()
		if errOld != nil {
			require.ErrorIs(t, errOld, failover.ErrStale)
		}
		require.NoError(t, errNew)
		value, err := newer.Read(ctx, key, 2)
		require.NoError(t, err)
		require.Equal(t, "new", value)
	}
}
