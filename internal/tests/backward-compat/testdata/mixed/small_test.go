package mixed

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	saferelease "example.com/redislock/03-safe-release"
	watchdog "example.com/redislock/04-watchdog"
	reentrant "example.com/redislock/05-reentrant"
	redlock "example.com/redislock/06-redlock"
	failover "example.com/redislock/07-failover-demo"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	v4ch03 "example.com/redislock/released/4683477/03-safe-release"
	v4ch04 "example.com/redislock/released/4683477/04-watchdog"
	v4ch05 "example.com/redislock/released/4683477/05-reentrant"
	v4ch06 "example.com/redislock/released/4683477/06-redlock"
	v4ch07 "example.com/redislock/released/4683477/07-failover-demo"
	v3ch03 "example.com/redislock/released/c1459f7/03-safe-release"
	v3ch04 "example.com/redislock/released/c1459f7/04-watchdog"
	v3ch05 "example.com/redislock/released/c1459f7/05-reentrant"
	v3ch06 "example.com/redislock/released/c1459f7/06-redlock"
	v3ch07 "example.com/redislock/released/c1459f7/07-failover-demo"
	v5ch03 "example.com/redislock/released/e9d5efc/03-safe-release"
	v5ch04 "example.com/redislock/released/e9d5efc/04-watchdog"
	v5ch05 "example.com/redislock/released/e9d5efc/05-reentrant"
	v5ch06 "example.com/redislock/released/e9d5efc/06-redlock"
	v5ch07 "example.com/redislock/released/e9d5efc/07-failover-demo"
)

type work = func(context.Context) error

// smallDo is the Do of a lock.go, for lockName on one node.
type smallDo func(context.Context, redis.UniversalClient, work) error

func onNode(
	do func(context.Context, redis.UniversalClient, string, time.Duration, work) error,
) smallDo {
	return func(ctx context.Context, rdb redis.UniversalClient, fn work) error {
		return do(ctx, rdb, lockName, ttl, fn)
	}
}

func onQuorum(
	do func(context.Context, []redis.UniversalClient, string, time.Duration, work) error,
) smallDo {
	return func(ctx context.Context, rdb redis.UniversalClient, fn work) error {
		return do(ctx, []redis.UniversalClient{rdb}, lockName, ttl, fn)
	}
}

// Each version of a lock.go makes the other wait, for longer than a TTL unless it is lock 03.
func TestSmallLocksExcludeTheirReleases(t *testing.T) {
	for name, tc := range map[string]struct {
		current, released smallDo
		hold              time.Duration
	}{
		"03 " + v3: {onNode(saferelease.Do), onNode(v3ch03.Do), ttl / 2},
		"03 " + v4: {onNode(saferelease.Do), onNode(v4ch03.Do), ttl / 2},
		"03 " + v5: {onNode(saferelease.Do), onNode(v5ch03.Do), ttl / 2},
		"04 " + v3: {onNode(watchdog.Do), onNode(v3ch04.Do), 2 * ttl},
		"04 " + v4: {onNode(watchdog.Do), onNode(v4ch04.Do), 2 * ttl},
		"04 " + v5: {onNode(watchdog.Do), onNode(v5ch04.Do), 2 * ttl},
		"05 " + v3: {onNode(reentrant.Do), onNode(v3ch05.Do), 2 * ttl},
		"05 " + v4: {onNode(reentrant.Do), onNode(v4ch05.Do), 2 * ttl},
		"05 " + v5: {onNode(reentrant.Do), onNode(v5ch05.Do), 2 * ttl},
		"06 " + v3: {onQuorum(redlock.Do), onQuorum(v3ch06.Do), 2 * ttl},
		"06 " + v4: {onQuorum(redlock.Do), onQuorum(v4ch06.Do), 2 * ttl},
		"06 " + v5: {onQuorum(redlock.Do), onQuorum(v5ch06.Do), 2 * ttl},
	} {
		t.Run(name, func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				rdb := w.AddClient("A", w.AddNode("Redis")).Redis()
				requireWaits(w, rdb, tc.current, tc.released, tc.hold)
				requireWaits(w, rdb, tc.released, tc.current, tc.hold)
			})
		})
	}
}

func requireWaits(w *sim.World, rdb redis.UniversalClient, holder, waiter smallDo, d time.Duration) {
	err := holder(context.Background(), rdb, func(context.Context) error {
		ctx, cancel := context.WithTimeout(context.Background(), d)
		defer cancel()
		err := waiter(ctx, rdb, func(context.Context) error { return nil })
		assert.ErrorIs(w, err, context.DeadlineExceeded)
		return nil
	})
	require.NoError(w, err)
}

// The versions of lock 07 also continue each other's counter, and share their storage.
func TestSmallFencedLockContinuesItsReleases(t *testing.T) {
	t.Run(v3, func(t *testing.T) { checkFencedLocks(t, v3ch07.Do, v3ch07.Write) })
	t.Run(v4, func(t *testing.T) { checkFencedLocks(t, v4ch07.Do, v4ch07.Write) })
	t.Run(v5, func(t *testing.T) { checkFencedLocks(t, v5ch07.Do, v5ch07.Write) })
}

// These are the types of chapter 07's Do and Write.
type (
	fencedDo func(context.Context, []redis.UniversalClient, string, time.Duration,
		func(context.Context, int64) error) error
	fencedWrite func(context.Context, redis.UniversalClient, string, string, int64) (bool, error)
)

func checkFencedLocks(t *testing.T, releasedDo fencedDo, releasedWrite fencedWrite) {
	timeline.Run(t, func(w *sim.World) {
		w.StartIn(2030)
		ctx := context.Background()
		rdb := w.AddClient("A", w.AddNode("Redis")).Redis()
		var fences []int64
		recordFence := func(do fencedDo) smallDo {
			return func(ctx context.Context, rdb redis.UniversalClient, fn work) error {
				nodes := []redis.UniversalClient{rdb}
				return do(ctx, nodes, lockName, ttl, func(ctx context.Context, fence int64) error {
					fences = append(fences, fence)
					return fn(ctx)
				})
			}
		}
		current, released := recordFence(failover.Do), recordFence(releasedDo)
		for range 2 {
			requireWaits(w, rdb, released, current, 2*ttl)
			requireWaits(w, rdb, current, released, 2*ttl)
		}
		require.Len(w, fences, 4)
		assert.IsIncreasing(w, fences)
		older, newer := fences[2], fences[3]

		_, err := releasedWrite(ctx, rdb, lockName, "paid", older)
		require.NoError(w, err)
		value, err := failover.Read(ctx, rdb, lockName, newer)
		require.NoError(w, err)
		assert.Equal(w, "paid", value)
		accepted, err := releasedWrite(ctx, rdb, lockName, "stale", older)
		require.NoError(w, err)
		assert.False(w, accepted)
	})
}
