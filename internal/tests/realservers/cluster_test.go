package realservers_test

import (
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/redistest"
)

// A cluster rejects a script whose keys are in different slots. Braces in a name are the edge cases
// of its hash tags.
func TestCounterSharesItsLocksSlot(t *testing.T) {
	t.Parallel()
	rdb := redistest.StartCluster(t).Primary.Client(t)
	locker, err := failover.New([]redis.UniversalClient{rdb},
		failover.WithRequestTimeout(requestTimeout))
	require.NoError(t, err)
	for _, name := range []string{
		"order:1", "{order}:1", "order:{1}", "{}order", "order{}", "a}b", "}{a}", "{a}{b}",
		"{a", "a{b", "a{}b}", "{{a}}", "{}{a}", "}", "{", "{}", " ", "ü{é}",
	} {
		lock, err := locker.TryLock(ctx, name, ttl)
		require.NoError(t, err, name)
		require.NoError(t, lock.Unlock(ctx), name)
	}
}
