package watchdog_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/harness/testenv"
)

// Many leases in one process survive a minute of renewals. The simulator's history would be too
// slow for that, so this test uses miniredis directly. miniredis scans all keys whenever time
// advances, so the leases are acquired in batches.
func TestManyLeasesStayRenewed(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	leases := max(100, testenv.LongRunSize(10_000))
	synctest.Test(t, func(t *testing.T) {
		server := miniredis.NewMiniRedis()
		defer server.Close()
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
		defer func() {
			assert.NoError(t, rdb.Close())
			if t.Failed() {
				time.Sleep(ttl) // virtual; outlasts the remaining watchdogs
			}
		}()
		locker := watchdog.New(rdb)
		var held []*watchdog.Lock
		for i := range leases {
			lock, err := locker.TryLock(ctx, fmt.Sprint("order:", i), ttl)
			require.NoError(t, err, "after %d acquires", i)
			held = append(held, lock)
			if i%100 == 99 {
				time.Sleep(100 * time.Millisecond) // virtual
			}
		}
		time.Sleep(time.Minute) // virtual

		assert.Equal(t, leases, len(server.Keys()), "keys") // assert.Len would print them all
		var errs []error
		for _, lock := range held {
			lost := context.Cause(lock.Context())
			if err := errors.Join(lost, lock.Unlock(ctx)); err != nil {
				errs = append(errs, err)
			}
		}
		first := errs[:min(len(errs), 3)]
		assert.NoError(t, errors.Join(first...), "%d leases were lost or not released", len(errs))
		assert.Zero(t, len(server.Keys()), "keys left behind")
	})
}
