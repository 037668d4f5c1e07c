package sim

import (
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/redistest"
)

func TestFailScriptWrites(t *testing.T) {
	for name, onScript := range map[string]func(Trace){"untraced": nil, "traced": func(Trace) {}} {
		t.Run(name, func(t *testing.T) {
			Run(t, func(w *World) {
				node := w.AddNode("Redis")
				a := w.AddClient("A", node)
				a.OnScript = onScript
				node.Set("k", "old", 0)

				node.FailScriptWrites("OOM command not allowed")
				assertScriptsCannotWrite(w, a.Redis())
				node.Recover()
				assert.NoError(w, a.Redis().Eval(ctx, "return redis.call('SET', 'k', 1)", nil).Err())
			})
		})
	}

	t.Run("as on a full Redis", func(t *testing.T) {
		rdb := redistest.Start(t).Client(t)
		require.NoError(t, rdb.Set(ctx, "k", "old", 0).Err())
		require.NoError(t, rdb.ConfigSet(ctx, "maxmemory", "1").Err())
		assertScriptsCannotWrite(t, rdb)
	})
}

func assertScriptsCannotWrite(t assert.TestingT, rdb redis.UniversalClient) {
	run := func(script string) *redis.Cmd { return rdb.Eval(ctx, script, []string{"k"}) }
	assert.ErrorContains(t, run("return redis.call('set', KEYS[1], 'new')").Err(), "OOM")
	assert.Contains(t, run("return redis.pcall('SET', KEYS[1], 'new').err").Val(), "OOM")
	assert.Equal(t, "old", run("return redis.call('GET', KEYS[1])").Val())
}
