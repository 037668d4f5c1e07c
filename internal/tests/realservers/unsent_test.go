package realservers_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/lockcore"
)

// countingClient counts the commands that go-redis fails because their primary is marked as failed.
type countingClient struct {
	*redis.ClusterClient
	unsent atomic.Int64
}

func newCountingClient(t *testing.T, seed *redistest.Server) *countingClient {
	c := &countingClient{ClusterClient: redistest.NewClusterClient(t, &redis.ClusterOptions{
		Addrs:                      []string{seed.Addr()},
		MaxRedirects:               -1,        // go-redis does not retry
		ClusterStateReloadInterval: time.Hour, // and reloads the topology only after an error
	})}
	count := func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		err := next(ctx, cmd)
		if errors.Is(err, redis.ErrClusterTopologyUnhealthy) {
			c.unsent.Add(1)
		}
		return err
	}
	c.AddHook(sim.HookFunc(count))
	return c
}

// reloadTopology is synchronous, unlike ReloadState.
func (c *countingClient) reloadTopology(t *testing.T) {
	doNothing := func(context.Context, *redis.Client) error { return nil }
	require.NoError(t, c.ForEachMaster(ctx, doNothing))
}

// go-redis sends nothing to a primary that the cluster has marked as failed.
func TestPrimaryMarkedAsFailed(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartClusterOfThree(t)
	type holder struct {
		chapter locks.Chapter
		rdb     *countingClient
		lock    locks.Lock
	}
	var holders []holder
	for _, ch := range locks.Production {
		rdb := newCountingClient(t, cluster.Target)
		locker := ch.New(locks.Options{RequestTimeout: requestTimeout}, rdb.ClusterClient)
		lock, err := locker.TryLock(ctx, ch.Name(), time.Hour)
		require.NoError(t, err)
		holders = append(holders, holder{ch, rdb, lock})
	}
	require.NoError(t, cluster.Primary.Client(t).FlushAll(ctx).Err()) // every lock is lost
	cluster.Fail(cluster.Primary)

	t.Run("a command has not run", func(t *testing.T) {
		rdb := newCountingClient(t, cluster.Target)
		_, err := lockcore.NewRequest(rdb, "return 1", []string{lockKey}).Send(ctx)
		require.ErrorIs(t, err, redis.ErrClusterTopologyUnhealthy)
		assert.False(t, lockcore.IsUnknownOutcome(err))
	})

	// The holders learn of the failure, but not of the failover, so each one's first release fails.
	for _, h := range holders {
		h.rdb.reloadTopology(t)
	}
	cluster.AutomaticFailover()
	for _, h := range holders {
		t.Run("a loss is certain/"+h.chapter.Name(), func(t *testing.T) {
			err := h.lock.Unlock(ctx)
			require.Positive(t, h.rdb.unsent.Load())
			assert.ErrorIs(t, err, h.chapter.ErrExpired)
		})
	}
}

// go-redis fails while it sets up, before it sends the lock's command.
func TestClientOfTheWrongKind(t *testing.T) {
	t.Parallel()
	clusterNode := redistest.Start(t, "--cluster-enabled", "yes")
	otherDatabase := redistest.NewClient(t, &redis.Options{Addr: clusterNode.Addr(), DB: 1})

	for name, rdb := range map[string]redis.UniversalClient{
		"a ClusterClient on a standalone server": newCountingClient(t, redistest.Start(t)),
		"database 1 on a cluster":                otherDatabase,
	} {
		for _, ch := range locks.Production {
			t.Run(name+"/"+ch.Name(), func(t *testing.T) {
				locker := ch.New(locks.Options{RequestTimeout: requestTimeout}, rdb)
				_, err := locker.TryLock(ctx, "order:1", ttl)
				require.ErrorAs(t, err, new(redis.Error))
				assert.NotContains(t, err.Error(), "outcome unknown")
			})
		}
	}
}
