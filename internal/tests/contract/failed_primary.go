package contract

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
)

// failedPrimaryCases cover a cluster that has marked a primary as failed. A ClusterClient then sends
// nothing, but takes a while to say so.
var failedPrimaryCases = []testCase{
	{
		name: "acquire_for_a_failed_primary_is_a_known_outcome",
		description: "TryLock starts no retry that its timeout would interrupt, so it knows that " +
			"nothing was sent.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			a.failPrimary()
			for range 20 { // the backoff is random
				_, err := a.TryLock(ctx, key, ttl)
				assert.ErrorIs(t, err, redis.ErrClusterTopologyUnhealthy)
				assert.NotContains(t, err.Error(), "unknown")
			}
		},
	},
	{
		name: "loss_after_a_failed_primary_is_certain",
		description: "No release was sent while the primary was down, so a key that is missing " +
			"afterwards has been lost.",
		only: virtualTime,
		run: func(t *fixture) {
			for range 20 {
				a := t.newClient("A")
				lock := a.mustAcquire(key)
				promoteReplica := a.failPrimary()
				assert.ErrorIs(t, lock.Unlock(ctx), redis.ErrClusterTopologyUnhealthy)
				t.expireKey(redisKey)
				promoteReplica()
				assertErrorIsOnly(t, lock.Unlock(ctx), t.ErrExpired)
			}
		},
	},
	{
		name:        "calls_ride_out_a_failed_primary",
		description: "Lock and Unlock retry until a replica has been promoted.",
		only:        virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			time.AfterFunc(3*time.Second, a.failPrimary())
			lock, err := a.Lock(ctx, key, ttl)
			assert.NoError(t, err)
			time.AfterFunc(time.Second, a.failPrimary())
			assert.NoError(t, lock.Unlock(ctx))
		},
	},
}

// failPrimary makes the client behave as a ClusterClient does while the key's primary has failed.
func (c *client) failPrimary() (promoteReplica func()) {
	var promoted atomic.Bool
	c.addHook(func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		if promoted.Load() {
			return next(ctx, cmd)
		}
		select {
		case <-time.After(100 * time.Millisecond): // it reloads the topology three times
			return redis.ErrClusterTopologyUnhealthy
		case <-ctx.Done():
			return ctx.Err()
		}
	})
	return func() { promoted.Store(true) }
}
