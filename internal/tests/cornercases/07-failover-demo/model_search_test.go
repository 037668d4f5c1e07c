package failover_test

import (
	"context"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/testenv"
)

// outcome is the result of searchModel.
type outcome struct {
	safe         int      // safe schedules before the first violation
	acquisitions int      // successful acquisitions in those schedules
	violation    []string // the shortest violating trace
}

// searchModel runs up to limit schedules. After a violation, it searches on briefly for a shorter
// one.
func searchModel(v variant, limit int) (result outcome) {
	network := make([]message, 0, 100) // reused, to save allocations
	run := func(seed int, m *model) *model {
		m.variant = v
		m.random = rand.New(rand.NewPCG(uint64(seed), 7))
		m.network = network
		m.run()
		return m
	}
	for seed := range limit {
		m := run(seed, &model{})
		found := result.violation != nil
		// Most steps appear in the trace, so a much longer schedule cannot have a shorter one.
		mayBeShortest := !found || m.step < 2*len(result.violation)
		switch {
		case m.violated && mayBeShortest:
			trace := run(seed, &model{tracing: true}).trace
			if !found || len(trace) < len(result.violation) {
				result.violation = trace
			}
		case !found:
			result.safe++
			result.acquisitions += len(m.acquired)
		case seed > 2*result.safe+10_000:
			return result
		}
	}
	return result
}

const raceSkipReason = "the search is single-threaded"

func TestModelKeepsTokensOrdered(t *testing.T) {
	if sim.RaceDetector {
		t.Skip(raceSkipReason)
	}
	limit := 300_000 // more than it takes to refute any flawed variant
	if testing.Short() {
		limit = 100_000
	}
	limit = max(limit, testenv.LongRunSize(10_000_000))
	result := sim.Once(t, func() outcome { return searchModel(variant{quorum: 3}, limit) })
	require.Empty(t, result.violation, strings.Join(result.violation, "\n"))
	t.Logf("%d acquisitions in %d schedules", result.acquisitions, result.safe)
	require.Greater(t, result.acquisitions, result.safe/3, "too few acquisitions")
}

// This shows that the search can find bugs, and that each rule of the protocol is needed.
func TestModelRefutesFlawedVariants(t *testing.T) {
	if sim.RaceDetector {
		t.Skip(raceSkipReason)
	}
	for name, v := range map[string]variant{
		"unconditional write-back":       {quorum: 3, noOwnerCheck: true, noCounterCheck: true},
		"write-back without owner check": {quorum: 3, noOwnerCheck: true},
		"write-back by plain maximum":    {quorum: 3, noCounterCheck: true, keepsMaximum: true},
		"no write-back":                  {quorum: 3, noWriteBack: true},
		"nodes confirm without a grant":  {quorum: 3, anyNodeConfirms: true},
		"late grants skip the settle":    {quorum: 3, lateGrantsConfirm: true},
		"first counter, unchecked": {
			quorum: 3, firstCounter: true, noCounterCheck: true, keepsMaximum: true,
		},
		"a quorum one short": {quorum: 2},
	} {
		t.Run(name, func(t *testing.T) {
			result := sim.Once(t, func() outcome { return searchModel(v, 5_000_000) })
			require.NotEmpty(t, result.violation, "not found in %d schedules", result.safe)
			trace := strings.Join(result.violation, "\n")
			t.Logf("after %d safe schedules:\n%s", result.safe, trace)
		})
	}
}

// The same random operations have the same effect on a modelNode as the Lua scripts have on Redis.
func TestModelMatchesScripts(t *testing.T) {
	scripts := captureScripts(t)
	rdb := startMiniredis(t)
	keys := []string{redisKey, counterKey}
	var node modelNode
	random := rand.New(rand.NewPCG(7, 7))
	steps := 1000
	if sim.RaceDetector {
		steps = 250 // the race detector is slow
	}
	for range steps {
		id := 1 + random.IntN(modelClients)
		token := max(1, node.counter+random.IntN(4)-2) // below, at or above the counter
		switch random.IntN(5) {
		case 0, 1:
			floor := node.counter + random.IntN(5) - 1
			acquire := rdb.Eval(ctx, scripts["acquire"], keys, id, ttl.Milliseconds(), floor)
			reply, err := acquire.Result()
			require.NoError(t, err)
			counter := int64(0)
			if values, granted := reply.([]any); granted {
				counter, err = strconv.ParseInt(values[0].(string), 10, 64)
				require.NoError(t, err)
			}
			require.EqualValues(t, node.grant(id, floor), counter)
		case 2:
			reply, err := rdb.Eval(ctx, scripts["settle"], keys, id, token).Int()
			require.NoError(t, err)
			require.Equal(t, node.settle(variant{}, id, token), reply == 1)
		case 3:
			require.NoError(t, rdb.Eval(ctx, scripts["release"], []string{redisKey}, id).Err())
			node.release(id)
		case 4: // the key expires
			require.NoError(t, rdb.Del(ctx, redisKey).Err())
			node.owner = 0
		}
		owner, _ := rdb.Get(ctx, redisKey).Int() // 0 if the key is missing
		counter, _ := rdb.Get(ctx, counterKey).Int()
		require.Equal(t, node, modelNode{owner: owner, counter: counter})
	}
}

// captureScripts returns the lock's unexported scripts by name, as an acquisition with two rounds
// and its release send them.
func captureScripts(t *testing.T) map[string]string {
	behind, ahead := startMiniredis(t), startMiniredis(t)
	require.NoError(t, ahead.Set(ctx, counterKey, int64(1<<52), noTTL).Err()) // forces a second round
	scripts := map[string]string{}
	hook := func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		if script, ok := cmd.Args()[1].(string); ok {
			scripts[resp.Name([]string{"EVAL", script})] = script
		}
		return next(ctx, cmd)
	}
	behind.AddHook(sim.HookFunc(hook))

	locker, err := failover.New([]redis.UniversalClient{behind, ahead}, longTimeout)
	require.NoError(t, err)
	lock, err := locker.TryLock(ctx, "order:1", ttl)
	require.NoError(t, err)
	require.NoError(t, lock.Unlock(ctx))
	return scripts
}
