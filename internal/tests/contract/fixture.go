package contract

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
)

// The lock that most cases use. Its TTL is long enough never to elapse on a real server.
const (
	key       = "order:1"
	otherKey  = "order:2"
	keyPrefix = "lock:"
	redisKey  = keyPrefix + key
	ttl       = 30 * time.Second
)

// Special values for fixture.expect.
const (
	noKey    = ""
	anyValue = "*" // the key may or may not exist, but must expire within one TTL
)

// fixture is the environment of one case with one lock.
//
// It implements [require.TestingT]. Failures are collected, and reported with the timeline.
type fixture struct {
	locks.Chapter
	server         server
	world          *sim.World // nil in real time
	timeoutFactor  int
	requestTimeout time.Duration // of new lockers; 0 keeps the lock's default

	mu       sync.Mutex
	failures []string
	handles  []*handle         // every successful acquisition
	expected map[string]string // the value that each Redis key should have
}

func newFixture(ch locks.Chapter, s server) *fixture {
	return &fixture{Chapter: ch, server: s, timeoutFactor: 1, expected: map[string]string{}}
}

// Errorf records a failed assertion.
func (t *fixture) Errorf(format string, args ...any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.failures = append(t.failures, fmt.Sprintf(format, args...))
}

// FailNow stops the calling goroutine. Unlike testing.T's, it may be called from any goroutine.
func (t *fixture) FailNow() { runtime.Goexit() }

// run runs the case and then checks what it left in Redis.
func (t *fixture) run(c testCase) result {
	var wg sync.WaitGroup
	wg.Go(func() { // on its own goroutine, because of FailNow
		c.run(t)
		assertRedisState(t)
	})
	wg.Wait()

	t.mu.Lock()
	defer t.mu.Unlock()
	return result{description: c.description, failures: slices.Clone(t.failures)}
}

// stopWatchdogs unlocks whatever the case still holds.
func (t *fixture) stopWatchdogs() {
	for _, h := range t.handles {
		_ = h.raw.Unlock(cancelledContext())
	}
}

// expect sets the value that assertRedisState requires of a key.
func (t *fixture) expect(redisKey, value string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.expected[redisKey] = value
}

// replaceExpected is like expect, but only if the old value is still the expected one. A stale
// handle thus cannot change what is expected of the next holder's key.
func (t *fixture) replaceExpected(redisKey, oldValue, newValue string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.expected[redisKey] == oldValue {
		t.expected[redisKey] = newValue
	}
}

// watch makes assertRedisState check a key. Unless something else is expected, it must not exist.
func (t *fixture) watch(redisKey string) { t.replaceExpected(redisKey, noKey, noKey) }

// expireKey deletes a key, which to its holder is the same as an expiry.
func (t *fixture) expireKey(redisKey string) {
	t.server.Delete(redisKey)
	t.expect(redisKey, noKey)
}

// setForeignKey creates a key that belongs to another program.
func (t *fixture) setForeignKey(redisKey string, ttl time.Duration) {
	t.server.Set(redisKey, "foreign", ttl)
	t.expect(redisKey, "foreign")
}

// errorReplies returns a sample of permanent and retryable errors. The lock retries the latter
// until it times out, so in real time one of them has to do.
func (t *fixture) errorReplies() []string {
	replies := []string{replyPermanent, replyOOM, replyLoading}
	if t.isVirtual() {
		replies = append(replies, replyReadOnly)
	}
	return replies
}

// timeout returns a context that times out after d, or later on a real server.
func (t *fixture) timeout(d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(ctx, d*time.Duration(t.timeoutFactor))
	context.AfterFunc(ctx, cancel)
	return ctx
}

// minTTL returns the shortest TTL that works reliably with the lock on a loaded machine.
func (t *fixture) minTTL() time.Duration {
	switch {
	case usesQuorum(t.Chapter):
		return 2 * time.Second
	case t.Number() >= "04", !t.isVirtual():
		return 500 * time.Millisecond
	default:
		return time.Millisecond
	}
}
