package sim

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/resp"
)

// lastTrace returns the lines of the last script's trace. It also runs send without a trace, to
// check that tracing changes no reply and no timeline.
func lastTrace(t *testing.T, send func(redis.UniversalClient)) []string {
	var last string
	traced := Run(t, func(w *World) {
		a := w.AddClient("A", w.AddNode("Redis"))
		a.OnScript = func(trace Trace) { last = trace.Text }
		send(a.Redis())
	})
	untraced := Run(t, func(w *World) { send(w.AddClient("A", w.AddNode("Redis")).Redis()) })
	require.Equal(t, untraced, traced)
	return strings.Split(last, "\n")
}

const resultInGo = "in Go, Result() gives "

// traceBody returns a script's trace without KEYS, ARGV and the result in Go.
func traceBody(t *testing.T, script string) []string {
	lines := lastTrace(t, func(rdb redis.UniversalClient) { rdb.Eval(ctx, script, nil) })
	require.Greater(t, len(lines), 2)
	return slices.DeleteFunc(lines[2:], func(l string) bool { return strings.HasPrefix(l, resultInGo) })
}

func TestTraceNamesTokens(t *testing.T) {
	script := redis.NewScript(`
		redis.call('set', KEYS[1], 'by_' .. ARGV[1], 'NX', 'PX', ARGV[2])
		redis.call('GET', KEYS[1])
		return ARGV[1]`)
	lines := lastTrace(t, func(rdb redis.UniversalClient) {
		script.Run(ctx, rdb, []string{"k"}, rand.Text(), 2500) // falls back to EVAL
		script.Run(ctx, rdb, []string{"k"}, rand.Text(), 2500) // EVALSHA
		rdb.Del(ctx, "k")
	})
	assert.Equal(t, []string{
		`KEYS = {"k"}`,
		`ARGV = {"<A's token 2>", "2500"}`,
		`SET k by_<A's token 2> NX PX 2500 → false`,
		`GET k → "by_<A's token>"`,
		`returns "<A's token 2>"`,
		`in Go, Result() gives "<A's token 2>"`,
	}, lines)
}

func TestTraceOfScript(t *testing.T) {
	const notInteger = "ERR value is not an integer or out of range"
	const failedCommand = `INCRBY k x → {err = "` + notInteger + `"}`
	for script, want := range map[string][]string{
		"return 0":                 {"returns 0"},
		"return false":             {"returns nil, false or nothing"},
		"local unused":             {"returns nil, false or nothing"},
		"return {1, {'1', false}}": {`returns {1, {"1", false}}`},

		`redis.call('RPUSH', 'k', '', 'a b', 'a\nb') return 1`: {
			`RPUSH k "" "a b" "a\nb" → 3`, "returns 1",
		},
		"redis.pcall('INCRBY', 'k', 'x') return redis.call('INCR', 'k')": {
			failedCommand, "INCR k → 1", "returns 1",
		},
		"redis.call('INCRBY', 'k', 'x') return redis.call('INCR', 'k')": {
			failedCommand, "fails: " + notInteger,
		},
		"redis.call('INCR', 'k') error('no')": {"INCR k → 1", "fails: ERR user_script:1: no"},
	} {
		assert.Equal(t, want, traceBody(t, script), script)
	}
}

func TestTraceCountsTheRestOfALoop(t *testing.T) {
	lines := traceBody(t, "local n for i = 1, 1000 do n = redis.call('INCR', 'k') end return n")
	require.Len(t, lines, 14)
	assert.Equal(t, []string{"INCR k → 12", "… and 988 more", "returns 1000"}, lines[11:])
}

func TestTraceOfMalformedEval(t *testing.T) {
	for _, request := range [][]any{
		{"EVAL"},
		{"EVAL", "return 1"},
		{"EVAL", "return 1", "k"},
		{"EVAL", "return 1", -1},
		{"EVAL", "return 1", 2, "k"},
	} {
		var err error
		lines := lastTrace(t, func(rdb redis.UniversalClient) { err = rdb.Do(ctx, request...).Err() })
		require.Error(t, err)
		assert.Equal(t, []string{"fails: " + err.Error()}, lines)
	}
}

func TestTraceOfScriptInTransaction(t *testing.T) {
	lines := lastTrace(t, func(rdb redis.UniversalClient) {
		tx := rdb.TxPipeline()
		tx.Eval(ctx, "return redis.call('INCR', KEYS[1])", []string{"k"})
		_, err := tx.Exec(ctx)
		assert.NoError(t, err)
	})
	assert.Equal(t, []string{
		`KEYS = {"k"}`, "ARGV = {}", "(not traced, because it is in a transaction)",
	}, lines)
}

// describeResult formats what go-redis has returned, taking the types from the values.
func describeResult(value any, err error) string {
	if errors.Is(err, redis.Nil) {
		return "the error redis.Nil"
	}
	switch value := value.(type) {
	case nil:
		return "nil"
	case string:
		return fmt.Sprintf("%q", value)
	case error:
		return fmt.Sprintf("<error %q>", value)
	case []any:
		var items []string
		for _, item := range value {
			items = append(items, describeResult(item, nil))
		}
		return "[]any{" + strings.Join(items, ", ") + "}"
	}
	return fmt.Sprintf("%T(%[1]v)", value)
}

var returnValues = []string{
	"1", "0", "-2", "2.9", "2^40", "true", "false", "nil", "", "'1'", "''", "'nil'", "'QUEUED'",
	`'a "b"\r\n'`, "redis.call('SET', 'k', 1)", "redis.call('GET', 'missing')",
	"{}", "{1, {'1', false}, {ok = 'OK'}}", "{1, nil, 2}", "{fence = 1}", "{{err = 'ERR no'}}",
}

func TestTraceEndsWithWhatGoRedisReturns(t *testing.T) {
	for _, value := range returnValues {
		var want string
		lines := lastTrace(t, func(rdb redis.UniversalClient) {
			want = describeResult(rdb.Eval(ctx, "return "+value, nil).Result())
		})
		assert.Equal(t, resultInGo+want, lines[len(lines)-1], value)
	}
}

func TestTraceEndsWithWhatGoRedisReturnsFromRealRedis(t *testing.T) {
	realRedis := redistest.Start(t).Client(t)
	for _, value := range returnValues {
		want := describeResult(realRedis.Eval(ctx, "return "+value, nil).Result())
		lines := lastTrace(t, func(rdb redis.UniversalClient) { rdb.Eval(ctx, "return "+value, nil) })
		assert.Equal(t, resultInGo+want, lines[len(lines)-1], value)
	}
}

func TestTraceHasNoResultInGoAfterAnErrorOrALostReply(t *testing.T) {
	var traces []string
	Run(t, func(w *World) {
		a := w.AddClient("A", w.AddNode("Redis"), func(o *redis.Options) { o.MaxRetries = -1 })
		a.OnScript = func(trace Trace) { traces = append(traces, trace.Text) }
		require.Error(w, a.Redis().Eval(ctx, "return {err = 'ERR no'}", nil).Err())

		a.LoseReply(resp.Any, 1)
		require.Error(w, a.Redis().Eval(ctx, "return 1", nil).Err())

		late := a.DeliverLate(resp.Any)
		require.Error(w, a.Redis().Eval(ctx, "return 2", nil).Err())
		late.Deliver()
	})
	const arguments = "KEYS = {}\nARGV = {}\n"
	assert.Equal(t, []string{
		arguments + "fails: ERR no",
		arguments + "returns 1, but the reply is lost",
		arguments + "returns 2, but the reply is lost",
	}, traces)
}

func TestTraceLeavesOtherConnectionsAlone(t *testing.T) {
	Run(t, func(w *World) {
		node := w.AddNode("Redis")
		a := w.AddClient("A", node)
		a.OnScript = func(Trace) {}
		require.NoError(w, a.Redis().Eval(ctx, "return 1", nil).Err())

		tx := w.AddClient("B", node).Redis().TxPipeline() // needs its connection's state
		tx.Incr(ctx, "k")
		_, err := tx.Exec(ctx)
		require.NoError(w, err)
	})
}

// describeReply runs the command in ARGV, and lets Lua itself describe the reply.
const describeReply = `
local function describe(v)
	if type(v) == 'string' then return '"' .. v .. '"' end
	if type(v) ~= 'table' then return tostring(v) end
	if v.ok then return '{ok = ' .. describe(v.ok) .. '}' end
	if v.err then return '{err = ' .. describe(v.err) .. '}' end
	local items = {}
	for i, item in ipairs(v) do items[i] = describe(item) end
	return '{' .. table.concat(items, ', ') .. '}'
end
local reply = redis.pcall(unpack(ARGV))
local isList = type(reply) == 'table' and not reply.ok and not reply.err
return describe(reply) .. (isList and ' (a list)' or '')`

func TestTraceShowsRepliesAsLuaSeesThemInRedis(t *testing.T) {
	commands := []string{
		"GET s", "PTTL s", "SET s 10 NX", "SET s 10 NX", "SETNX s 10", "GET s", "INCR s", "PTTL s",
		"PEXPIRE s 600000", "EXISTS s", "TYPE s", "HGET s f", "DEL s",
		"HGETALL h", "HVALS h", "HGET h f", "HSET h f 10", "HSET h f 10", "HMSET h f 10", "HGETALL h",
		"HVALS h", "HMGET h f g", "HEXISTS h g", "HSCAN h 0", "HDEL h f",
		"SADD set a", "SISMEMBER set a", "SMEMBERS set", "ZADD z 10 a", "ZSCORE z a",
	}
	realRedis := redistest.Start(t).Client(t)
	var want []string
	for _, command := range commands {
		reply, err := realRedis.Eval(ctx, describeReply, nil, strings.Fields(command)).Text()
		require.NoError(t, err, command)
		want = append(want, command+" → "+reply)
	}

	var got []string
	Run(t, func(w *World) {
		a := w.AddClient("A", w.AddNode("Redis"))
		a.OnScript = func(trace Trace) { got = append(got, strings.Split(trace.Text, "\n")[2]) }
		for _, command := range commands {
			a.Redis().Eval(ctx, describeReply, nil, strings.Fields(command))
		}
	})
	assert.Equal(t, want, got)
}
