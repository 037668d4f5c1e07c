package contract

import (
	"time"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/resp"
)

// A cluster's redirects.
const (
	replyAsk   = "ASK 3999 127.0.0.1:6381"
	replyMoved = "MOVED 3999 127.0.0.1:6381"
)

// redirectCases cover a cluster's redirects. In a batch, go-redis follows a redirect, but still
// returns it as the error if the new connection breaks. TestBatchKeepsAnOldRedirect in
// internal/realservers shows that on a real cluster.
var redirectCases = []testCase{
	{
		name:        "redirected_acquire_is_rolled_back",
		description: "An acquire that fails with a redirect may have run, so its key is removed.",
		since:       "03",
		only:        virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			for _, redirect := range []string{replyAsk, replyMoved} {
				for _, acquire := range []acquireFunc{a.TryLock, a.Lock} {
					a.replaceNextReply(resp.Acquires, redirect)
					_, err := acquire(ctx, key, ttl)
					assertRedisError(t, err, redirect)
					assert.Regexp(t, orphanWarning, err)
					t.advance(time.Second)
					assert.Empty(t, t.server.Value(redisKey), "the key was left behind")
				}
			}
		},
	},
	{
		name: "redirected_release_is_not_a_loss",
		description: "A release that fails with a redirect may have run, so a second Unlock that " +
			"finds no key is unconfirmed.",
		since: "03",
		only:  virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			a.replaceNextReply(resp.Releases, replyAsk)
			assertRedisError(t, lock.Unlock(ctx), replyAsk)
			assertUnconfirmed(t, lock)
		},
	},
	{
		name: "redirected_extend_caps_the_deadline",
		description: "An Extend to a shorter TTL fails with a redirect, and arrives after a later " +
			"one to a longer TTL. The deadline allows for that.",
		since: "04",
		only:  virtualTime,
		run: func(t *fixture) {
			for _, redirect := range []string{replyAsk, replyMoved} {
				a := t.newClient("A")
				lock := a.mustAcquire(key)
				shorter := a.DeliverLate(resp.Extends)
				a.replaceNextReply(resp.Extends, redirect)
				wait := async(func() error { return lock.Extend(ctx, 5*time.Second) })
				t.advance(200 * time.Millisecond)
				a.Partition()
				a.Heal()
				assertRedisError(t, wait(), redirect)
				assert.NoError(t, lock.Extend(ctx, time.Hour))

				shorter.Deliver()
				assert.Equal(t, 5*time.Second, t.server.TTL(redisKey))
				assertRedisState(t)
				t.advance(time.Minute)
				assert.NoError(t, lock.Unlock(ctx))
			}
		},
	},
	{
		name: "standalone_client_of_a_cluster_fails_at_once",
		description: "A standalone client cannot follow a redirect. TryLock and Lock name it at " +
			"once, and retry neither the acquire nor its rollback.",
		since: "03",
		only:  virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			t.server.FailCommands(replyMoved)
			for _, acquire := range []acquireFunc{a.TryLock, a.Lock} {
				start := time.Now()
				_, err := acquire(ctx, key, ttl)
				assertWithin(t, start, 0)
				assertRedisError(t, err, replyMoved)
				t.advance(time.Minute)
			}
			want := []string{"acquire", "release", "acquire", "release"}
			if t.HasQueue {
				want = append(want, "release") // Lock also leaves the queue.
			}
			assert.Equal(t, want, a.Requests())
		},
	},
}
