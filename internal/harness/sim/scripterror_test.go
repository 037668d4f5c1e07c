package sim

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Readers write their own scripts in the exercises. They need Redis's Lua libraries, enough stack,
// and one-line error messages.
func TestScriptsRunAsInRedis(t *testing.T) {
	Run(t, func(w *World) {
		rdb := w.AddClient("A", w.AddNode("Redis")).Redis()
		for _, tt := range []struct {
			script string
			want   any
		}{
			{"return redis.status_reply('OK')", "OK"},
			{"return cjson.decode(cjson.encode({owner = ARGV[1]})).owner", "A"},
			{"return #redis.sha1hex(KEYS[1])", int64(40)},
			{
				"local all = {} for i = 1, 200 do all[i] = i end " +
					"return redis.call('RPUSH', 'queue', unpack(all))",
				int64(200),
			},
		} {
			got, err := rdb.Eval(ctx, tt.script, []string{"k"}, "A").Result()
			require.NoError(w, err, tt.script)
			require.Equal(w, tt.want, got, tt.script)
		}
		for _, tt := range []struct{ script, want string }{
			{
				"\nreturn KEY[1]",
				"ERR user_script:2: Script attempted to access nonexistent global variable 'KEY'",
			},
			{"x = 1", "ERR user_script:1: Script attempted to create global variable 'x'"},
			{"error('no')", "ERR user_script:1: no"},
			{"return redis.error_reply('ERR no')", "ERR no"},
			{
				"return redis.call('GET', 'queue')",
				"WRONGTYPE Operation against a key holding the wrong kind of value",
			},
		} {
			require.EqualError(w, rdb.Eval(ctx, tt.script, nil).Err(), tt.want)
		}
		require.ErrorContains(w, rdb.Eval(ctx, "return 1 +", nil).Err(), "ERR Error compiling script")
	})
}
