package contract

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
)

// client is one process that uses the lock. Its methods mirror the Locker's, and also keep track
// of what assertRedisState should find.
type client struct {
	link
	t      *fixture
	locker locks.Locker
}

// acquireFunc is client.TryLock or client.Lock.
type acquireFunc func(ctx context.Context, key string, ttl time.Duration) (*handle, error)

// newClient returns a client with an open connection, so that dialling does not affect timing.
func (t *fixture) newClient(name string, opts ...redisOption) *client {
	c := t.newColdClient(name, opts...)
	c.Redis().Ping(t.timeout(time.Second))
	return c
}

// newColdClient returns a client that has not connected yet.
func (t *fixture) newColdClient(name string, opts ...redisOption) *client {
	link := t.server.Connect(name, opts...)
	return &client{link: link, t: t, locker: t.newLocker(link.Redis(), locks.Options{})}
}

// newLocker returns a Locker with a single node. A quorum lock then has a quorum of one, and gets
// chapter 04's request timeout so that the same cases apply to it.
func (t *fixture) newLocker(rdb redis.UniversalClient, o locks.Options) locks.Locker {
	o.RequestTimeout = cmp.Or(o.RequestTimeout, t.requestTimeout)
	if usesQuorum(t.Chapter) && o.RequestTimeout == 0 {
		o.RequestTimeout = time.Second
	}
	return t.New(o, rdb)
}

// withOptions returns a client with the same connections and a new Locker.
func (c *client) withOptions(o locks.Options) *client {
	return &client{link: c.link, t: c.t, locker: c.t.newLocker(c.Redis(), o)}
}

func (c *client) withBackoff(minDelay, maxDelay time.Duration) *client {
	return c.withOptions(locks.Options{Backoff: &locks.Backoff{Min: minDelay, Max: maxDelay}})
}

func (c *client) TryLock(ctx context.Context, key string, ttl time.Duration) (*handle, error) {
	return c.acquire(key, ttl, func() (locks.Lock, error) {
		return c.locker.TryLock(ctx, key, ttl)
	})
}

func (c *client) Lock(ctx context.Context, key string, ttl time.Duration) (*handle, error) {
	return c.acquire(key, ttl, func() (locks.Lock, error) {
		return c.locker.Lock(ctx, key, ttl)
	})
}

// Do calls Locker.Do with the default key and TTL.
func (c *client) Do(ctx context.Context, fn func(context.Context) error) error {
	c.t.watch(redisKey)
	return c.locker.Do(ctx, key, ttl, fn)
}

// acquire makes the call and checks what must be true of every acquisition.
func (c *client) acquire(
	key string, ttl time.Duration, call func() (locks.Lock, error),
) (*handle, error) {
	t := c.t
	redisKey := keyPrefix + key
	t.watch(redisKey)
	lock, err := call()
	if err != nil {
		assert.Nil(t, lock, "a lock was returned together with an error: %v", err)
		return nil, err
	}
	require.NotNil(t, lock, "neither a lock nor an error was returned")

	h := &handle{raw: lock, t: t, redisKey: redisKey, value: t.server.Value(redisKey)}
	h.Lease, _ = lock.(locks.Lease)
	assert.Equal(t, key, lock.Key())
	assertExpiresWithin(t, redisKey, ttl.Truncate(time.Millisecond), "%q outlives its TTL")
	if ttl > t.server.Slack() {
		assert.NotEmpty(t, h.value, "the lock was acquired, but there is no key")
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	t.expected[redisKey] = h.value
	t.handles = append(t.handles, h)
	return h, nil
}

// mustAcquire acquires a free lock with the default TTL.
func (c *client) mustAcquire(key string) *handle {
	lock, err := c.TryLock(ctx, key, ttl)
	require.NoError(c.t, err)
	return lock
}

// mustLockAndUnlock waits for the default lock and releases it.
func (c *client) mustLockAndUnlock(ctx context.Context) {
	lock, err := c.Lock(ctx, key, ttl)
	require.NoError(c.t, err)
	require.NoError(c.t, lock.Unlock(context.WithoutCancel(ctx)))
}

// startWaiting calls Lock in the background and returns once it has found the lock busy.
func (c *client) startWaiting(ctx context.Context) (wait func() (*handle, error)) {
	var lock *handle
	waitForLock := async(func() (err error) {
		lock, err = c.Lock(ctx, key, ttl)
		return err
	})
	c.awaitCommands(2) // a second attempt shows that the first was answered
	return func() (*handle, error) {
		err := waitForLock()
		return lock, err
	}
}

// awaitCommands waits until Redis has received n more commands from the client.
func (c *client) awaitCommands(n int) {
	total := len(c.Requests()) + n
	eventually(func() bool { return len(c.Requests()) >= total })
}

// awaitRollback waits for the release that follows a failed acquire.
func (c *client) awaitRollback() {
	eventually(func() bool { return slices.Contains(c.Requests(), "release") })
}
