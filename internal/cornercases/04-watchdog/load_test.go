package watchdog_test

import (
	"context"
	"fmt"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/testenv"
)

// Ten thousand leases in one process survive a minute of renewals. The simulator's history would be
// too slow for that, so this test uses miniredis directly. miniredis scans all keys whenever time
// advances, so the leases are acquired in batches.
func TestTenThousandLeasesStayRenewed(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		server := miniredis.NewMiniRedis()
		server.ClockTTL(true)
		rdb := redis.NewClient(&redis.Options{
			Addr:     "127.0.0.1:6379", // never dialled
			PoolSize: 200,              // a pool wait would leak a timer out of the bubble
			Dialer: func(context.Context, string, string) (net.Conn, error) {
				return server.Dial()
			},
			MaintNotificationsConfig: &maintnotifications.Config{
				Mode: maintnotifications.ModeDisabled,
			},
		})
		locker := watchdog.New(rdb)
		var held []*watchdog.Lock
		for i := range 10_000 {
			lock, err := locker.TryLock(ctx, fmt.Sprint("order:", i), ttl)
			require.NoError(t, err)
			held = append(held, lock)
			if i%100 == 99 {
				time.Sleep(100 * time.Millisecond) // virtual
			}
		}
		time.Sleep(time.Minute) // virtual
		require.Len(t, server.Keys(), len(held))
		for _, lock := range held {
			require.NoError(t, context.Cause(lock.Context()))
			require.NoError(t, lock.Unlock(ctx))
		}
		require.Empty(t, server.Keys())
		require.NoError(t, rdb.Close())
		server.Close()
	})
}
