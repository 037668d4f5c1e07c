package main

import (
	"context"
	"crypto/tls"
	"math"
	"math/rand/v2"
	"net"
	"time"

	bsm "github.com/bsm/redislock"
	"github.com/go-redsync/redsync/v4"
	redsyncredis "github.com/go-redsync/redsync/v4/redis"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
	"github.com/redis/rueidis"
	"github.com/redis/rueidis/rueidislock"

	"example.com/redislock/internal/harness/redistest"
)

// redsyncMode says when a redsync call returns.
type redsyncMode int

const (
	waitForAll redsyncMode = iota // after every node has replied; the default
	failFast                      // after a quorum has replied, like production 06 and 07
)

func newRedsync(nodes []redis.UniversalClient) *redsync.Redsync {
	pools := make([]redsyncredis.Pool, len(nodes))
	for i, node := range nodes {
		pools[i] = goredis.NewPool(node)
	}
	return redsync.New(pools...)
}

func redsyncLock(nodes []redis.UniversalClient, mode redsyncMode) implementation {
	rs := newRedsync(nodes)
	timeout := requestTimeout(len(nodes))
	opts := []redsync.Option{
		redsync.WithExpiry(defaultTTL),
		redsync.WithTimeoutFactor(float64(timeout) / float64(defaultTTL)),
		redsync.WithTries(math.MaxInt32),
		redsync.WithFailFast(mode == failFast),
	}
	// redsync leaves the timeout of a release to the caller's context.
	releaser := func(m *redsync.Mutex) releaseFunc {
		return func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, timeout)
			if mode == failFast {
				// Cancelling on return would abort the releases that are still in flight.
				context.AfterFunc(ctx, cancel)
			} else {
				defer cancel()
			}
			_, err := m.UnlockContext(ctx)
			return err
		}
	}
	l := lockWithOneClient("redsync", acquirer{
		tryLock: func(ctx context.Context, key string) (releaseFunc, error) {
			m := rs.NewMutex(key, opts...)
			return releaser(m), m.TryLockContext(ctx)
		},
		lock: func(ctx context.Context, key string) (releaseFunc, error) {
			m := rs.NewMutex(key, opts...)
			return releaser(m), m.LockContext(ctx)
		},
	}.client(), []string{"set", "evalsha", "eval"})
	if mode == failFast {
		return l.variant("fail-fast")
	}
	return l
}

func bsmLock(rdb redis.UniversalClient) implementation {
	locker := bsm.New(rdb)
	return lockWithOneClient("bsm/redislock", acquirer{
		tryLock: func(ctx context.Context, key string) (releaseFunc, error) {
			held, err := locker.Obtain(ctx, key, defaultTTL, nil)
			return held.Release, err
		},
		lock: func(ctx context.Context, key string) (releaseFunc, error) {
			opts := &bsm.Options{RetryStrategy: &bsmBackoff{}}
			held, err := locker.Obtain(ctx, key, defaultTTL, opts)
			return held.Release, err
		},
	}.client(), []string{"evalsha", "eval"})
}

// bsmBackoff is the chapters' default backoff. Without a strategy, bsm/redislock does not retry.
type bsmBackoff struct{ attempt int }

func (b *bsmBackoff) NextBackoff() time.Duration {
	const first, longest = 10 * time.Millisecond, 500 * time.Millisecond
	doublings := min(b.attempt, 16) // bounded, so that the shift cannot overflow
	b.attempt++
	d := min(longest, first<<doublings)
	return d/2 + rand.N(d/2+1)
}

// rueidisOptions returns the settings that rueidislock recommends for a single server.
func rueidisOptions(addr string, ttl time.Duration) rueidislock.LockerOption {
	return rueidislock.LockerOption{
		ClientOption:   rueidis.ClientOption{InitAddress: []string{addr}},
		KeyMajority:    1,
		NoLoopTracking: true,
		KeyValidity:    ttl,
	}
}

// rueidisLock gives each client its own connection.
func rueidisLock(t redistest.T, n network, addr string, ttl time.Duration) implementation {
	dial := func(ctx context.Context, addr string, _ *net.Dialer, _ *tls.Config) (net.Conn, error) {
		return n.dial(ctx, "tcp", addr)
	}
	newClient := func() lockClient {
		opts := rueidisOptions(addr, ttl)
		opts.ClientOption.DialCtxFn = dial
		opts.ExtendInterval = ttl / 3
		opts.TryNextAfter = requestTimeout(1)
		locker, err := rueidislock.NewLocker(opts)
		must(t, err)
		t.Cleanup(locker.Close)
		return rueidisClient(locker)
	}
	return implementation{
		name:            "rueidislock",
		countedCommands: []string{"evalsha", "eval"},
		newClient:       newClient,
	}
}

func rueidisClient(locker rueidislock.Locker) lockClient {
	return acquirer{
		tryLock: func(ctx context.Context, key string) (releaseFunc, error) {
			_, unlock, err := locker.TryWithContext(ctx, key)
			return infallibleRelease(unlock), err
		},
		lock: func(ctx context.Context, key string) (releaseFunc, error) {
			// After a request times out, rueidislock can wait for a notification that never
			// comes. Bound the wait with a timer, since a deadline would also end the lease.
			ctx, cancel := context.WithCancel(ctx)
			giveUp := time.AfterFunc(maxWait, cancel)
			_, unlock, err := locker.WithContext(ctx, key)
			giveUp.Stop()
			if err != nil {
				cancel()
				return nil, err
			}
			return infallibleRelease(func() {
				unlock()
				cancel()
			}), nil
		},
	}.client()
}

// infallibleRelease adapts rueidislock's release, which takes no context and returns no error.
func infallibleRelease(unlock func()) releaseFunc {
	return func(context.Context) error {
		unlock()
		return nil
	}
}
