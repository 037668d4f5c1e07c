package mixed

import (
	"context"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	v1ch01 "example.com/redislock/released/9324c4e/01-naive-setnx"
	v1ch02 "example.com/redislock/released/9324c4e/02-set-nx-px"
	v2ch01 "example.com/redislock/released/e31c5a0/01-naive-setnx"
	v2ch02 "example.com/redislock/released/e31c5a0/02-set-nx-px"
)

// Locks 01 and 02 are not safe once a key has expired, so only plain exclusion is checked.
func TestFlawedLocksExcludeTheirReleases(t *testing.T) {
	current01, current02 := lockGo(locks.Small01), lockGo(locks.Small02)
	for name, openers := range map[string][2]opener{
		"01 " + v1: {current01, single(v1ch01.New)},
		"01 " + v2: {current01, single(v2ch01.New)},
		"02 " + v1: {current02, single(v1ch02.New)},
		"02 " + v2: {current02, single(v2ch02.New)},
	} {
		t.Run(name, func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				node := w.AddNode("Redis")
				current := openers[0](w, w.AddClient("A", node).Redis())
				released := openers[1](w, w.AddClient("B", node).Redis())
				requireExcludes(w, current, released)
				requireExcludes(w, released, current)
			})
		})
	}
}

// lockGo adapts a chapter's current lock.go.
func lockGo(ch locks.Chapter) opener {
	return func(_ require.TestingT, nodes ...redis.UniversalClient) locker {
		return adapt[locks.Lock](ch.New(locks.Options{}, nodes...))
	}
}

func requireExcludes(t require.TestingT, holder, other locker) {
	ctx := context.Background()
	lock, err := holder.tryLock(ctx)
	require.NoError(t, err)
	_, err = other.tryLock(ctx)
	require.Error(t, err)
	require.NoError(t, lock.Unlock(ctx))
}
