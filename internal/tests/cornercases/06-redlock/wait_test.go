package redlock_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock/production"
)

// N1 is free, so the first key to expire completes a quorum.
func TestWaiterRetriesWhenQuorumCanBeFree(t *testing.T) {
	for range 10 { // backoff has jitter
		withNodes(t, 3, func(f *fixture) {
			f.nodes[1].Set(redisKey, otherToken, 10*time.Second)
			f.nodes[2].Set(redisKey, otherToken, 25*time.Second)
			waiter := f.newClient("A", redlock.WithBackoff(time.Second, time.Minute))
			lock, err := waiter.Lock(ctx, "order:1", ttl)
			require.NoError(f, err)
			require.GreaterOrEqual(f, f.Now(), 10*time.Second)
			require.LessOrEqual(f, f.Now(), 11*time.Second+10*time.Millisecond)
			require.NoError(f, lock.Unlock(ctx))
		})
	}
}

// The keys expire at 10s, 20s and 30s. Retrying is pointless before two of them have.
func TestWaiterIgnoresExpiryOfMinority(t *testing.T) {
	for range 30 { // backoff has jitter
		history := withNodes(t, 3, func(f *fixture) {
			for i, n := range f.nodes {
				n.Set(redisKey, otherToken, time.Duration(10*i+10)*time.Second)
			}
			waiter := f.newClient("A", redlock.WithBackoff(time.Minute, time.Minute))
			lock, err := waiter.Lock(ctx, "order:1", ttl)
			require.NoError(f, err)
			require.NoError(f, lock.Unlock(ctx))
		})
		firstRetry := commandTimes(history, "N1", "acquire")[1]
		require.GreaterOrEqual(t, firstRetry, 20*time.Second)
	}
}

func TestWaiterBacksOffWhenMajorityHasNoTTL(t *testing.T) {
	for range 10 { // backoff has jitter
		history := withNodes(t, 3, func(f *fixture) {
			f.nodes[0].Set(redisKey, otherToken, 10*time.Second)
			f.nodes[1].Set(redisKey, otherToken, noTTL)
			f.nodes[2].Set(redisKey, otherToken, noTTL)
			waitCtx, cancel := context.WithTimeout(ctx, 2*time.Minute)
			defer cancel()
			waiter := f.newClient("A", redlock.WithBackoff(time.Minute, time.Minute))
			_, err := waiter.Lock(waitCtx, "order:1", ttl)
			require.ErrorIs(f, err, redlock.ErrNotAcquired)
		})
		firstRetry := commandTimes(history, "N1", "acquire")[1]
		require.GreaterOrEqual(t, firstRetry, 30*time.Second)
	}
}

func TestLockRetriesAfterRequestTimeout(t *testing.T) {
	for _, enabled := range []bool{false, true} {
		withNodes(t, 3, func(f *fixture) {
			nodes := f.redisClients(func(o *redis.Options) { o.ContextTimeoutEnabled = enabled })
			client, err := redlock.New(nodes)
			require.NoError(f, err)
			f.nodes[0].Hang()
			f.nodes[1].Hang()
			var lock *redlock.Lock
			poll := startCall(func() (err error) {
				lock, err = client.Lock(ctx, "order:1", ttl)
				return err
			})
			f.AdvanceTo(5 * time.Second)
			done, _ := poll()
			require.False(f, done)
			f.nodes[0].Resume()
			f.AdvanceTo(7 * time.Second)
			done, err = poll()
			require.True(f, done)
			require.NoError(f, err)
			f.nodes[1].Resume()
			f.AdvanceTo(8 * time.Second)
			require.NoError(f, lock.Unlock(ctx))
			quiesce()
			f.requireNoKeys()
		})
	}
}

func TestLockRetriesAfterReadTimeout(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		nodes := f.redisClients(func(o *redis.Options) { o.ReadTimeout = 100 * time.Millisecond })
		client, err := redlock.New(nodes, redlock.WithRequestTimeout(2*time.Second))
		require.NoError(f, err)
		f.nodes[0].Hang()
		f.nodes[1].Hang()
		poll := startCall(func() error {
			lock, err := client.Lock(ctx, "order:1", ttl)
			return errors.Join(err, lock.Unlock(ctx))
		})
		f.AdvanceTo(1500 * time.Millisecond)
		done, err := poll()
		require.False(f, done, err)
		f.nodes[0].Resume()
		f.nodes[1].Resume()
		f.AdvanceTo(5 * time.Second)
		done, err = poll()
		require.True(f, done)
		require.NoError(f, err)
	})
}
