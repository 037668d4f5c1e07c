package choosing

import (
	"crypto/rand"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

func TestAtomicUpdateNeedsNoLock(t *testing.T) {
	sold, stock := runConcurrently(t, "3", func(rdb redis.UniversalClient) (bool, error) {
		return sell(ctx, rdb, key, rand.Text())
	})
	assert.Equal(t, 3, sold)
	assert.Equal(t, "0", stock)
}

func TestStateMachineNeedsNoLock(t *testing.T) {
	winners, state := runConcurrently(t, "new", func(rdb redis.UniversalClient) (bool, error) {
		return transition(ctx, rdb, key, "new", "paid")
	})
	assert.Equal(t, 1, winners)
	assert.Equal(t, "paid", state)
}

func TestIdempotentPaymentNeedsNoLock(t *testing.T) {
	applied, balance := runConcurrently(t, "100", func(rdb redis.UniversalClient) (bool, error) {
		return credit(ctx, rdb, key, "request:1", 50)
	})
	assert.Equal(t, 1, applied)
	assert.Equal(t, "150", balance)
}

func TestRateLimitNeedsNoLock(t *testing.T) {
	allowed, counter := runConcurrently(t, "0", func(rdb redis.UniversalClient) (bool, error) {
		return allow(ctx, rdb, key, 3)
	})
	assert.Equal(t, 3, allowed)
	assert.Empty(t, counter, "the counter expires after a minute")
}

func TestRateLimitExpiresACounterWithoutATTL(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		rdb := w.AddClient("A", node).Redis()
		node.Set(key, "9", 0) // left by an earlier limiter

		// The second call must not extend the window.
		for _, at := range []time.Duration{0, 59 * time.Second, 61 * time.Second} {
			w.AdvanceTo(at)
			allowed, err := allow(ctx, rdb, key, 3)
			require.NoError(w, err)
			assert.Equal(w, at > time.Minute, allowed, "at %v", at)
		}
	})
}

func TestTransitionRemovesTheTTL(t *testing.T) {
	server := miniredis.RunT(t)
	rdb := connect(t, server.Addr())
	require.NoError(t, rdb.Set(ctx, key, "new", time.Hour).Err())
	_, err := transition(ctx, rdb, key, "new", "paid")
	require.NoError(t, err)
	server.FastForward(2 * time.Hour)
	server.CheckGet(t, key, "paid")
}

func TestSellOnABrokenConnection(t *testing.T) {
	for before, after := range map[string]string{"5": "4", "1": "0"} {
		t.Run("stock of "+before, func(t *testing.T) {
			testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
				trial.Node.Set(key, before, 0)
				sold, err := sell(ctx, trial.Client.Redis(), key, "order:1")
				assert.NoError(trial, err)
				assert.True(trial, sold)
				assert.Equal(trial, after, trial.Node.Value(key))
			})
		})
	}
}

func TestTransitionOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		trial.Node.Set(key, "new", 0)
		changed, err := transition(ctx, trial.Client.Redis(), key, "new", "paid")
		assert.NoError(trial, err)
		assert.Equal(trial, trial.LostReply == "", changed, "false after a lost reply")
		assert.Equal(trial, "paid", trial.Node.Value(key))
	})
}

func TestCreditOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		trial.Node.Set(key, "100", 0)
		applied, err := credit(ctx, trial.Client.Redis(), key, "request:1", 50)
		assert.NoError(trial, err)
		assert.Equal(trial, trial.LostReply == "", applied, "false after a lost reply")
		assert.Equal(trial, "150", trial.Node.Value(key))
	})
}

func TestRateLimitOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		allowed, err := allow(ctx, trial.Client.Redis(), key, 1)
		assert.NoError(trial, err)
		assert.Positive(trial, trial.Node.TTL(key))
		if trial.LostReply != "" {
			assert.False(trial, allowed)
			assert.Equal(trial, "2", trial.Node.Value(key), "the call counts twice")
			return
		}
		assert.True(trial, allowed)
		assert.Equal(trial, "1", trial.Node.Value(key))
	})
}

// A script that records the request ID first and then fails mistakes the retry for a duplicate.
func TestScriptIsNotRolledBack(t *testing.T) {
	const recordIDFirst = `-- credit
if redis.call('SADD', KEYS[2], ARGV[1]) == 0 then return 0 end
redis.call('INCRBY', KEYS[1], ARGV[2])
return 1`
	const account, requests = "account:1", "account:1:requests"
	keys := []string{account, requests}
	servers := map[string]func(t *testing.T) string{
		"embedded": func(t *testing.T) string { return miniredis.RunT(t).Addr() },
		"real":     func(t *testing.T) string { return redistest.Start(t).Addr() },
	}
	for name, start := range servers {
		t.Run(name, func(t *testing.T) {
			rdb := connect(t, start(t))

			// Make INCRBY fail in both scripts.
			require.NoError(t, rdb.Set(ctx, account, "not a number", 0).Err())
			require.Error(t, rdb.Eval(ctx, recordIDFirst, keys, "request:1", 50).Err())
			_, err := credit(ctx, rdb, account, "request:2", 50)
			require.Error(t, err)
			assert.Equal(t, []string{"request:1"}, rdb.SMembers(ctx, requests).Val())

			// Repair the account and retry both.
			require.NoError(t, rdb.Set(ctx, account, 100, 0).Err())
			applied, err := rdb.Eval(ctx, recordIDFirst, keys, "request:1", 50).Bool()
			require.NoError(t, err)
			assert.False(t, applied, "the payment is lost")
			applied, err = credit(ctx, rdb, account, "request:2", 50)
			require.NoError(t, err)
			assert.True(t, applied)
			assert.Equal(t, "150", rdb.Get(ctx, account).Val())
		})
	}
}
