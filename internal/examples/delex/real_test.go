package delex

import (
	"errors"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/redistest"
)

// Each conditional command affects the key only if the token matches.
func TestConditionalCommands(t *testing.T) {
	rdb := redistest.Start(t).Client(t)
	tests := []struct {
		name   string
		args   []any
		renews bool // otherwise it deletes
	}{
		{name: "DELEX", args: []any{"DELEX", key, "IFEQ", "A"}},
		{name: "DELIFEQ", args: []any{"DELIFEQ", key, "A"}},
		{name: "SET IFEQ", args: []any{"SET", key, "A", "IFEQ", "A", "PX", 30_000}, renews: true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			send := func() error {
				if err := rdb.Do(ctx, tt.args...).Err(); !errors.Is(err, redis.Nil) {
					return err
				}
				return nil
			}

			require.NoError(t, rdb.Del(ctx, key).Err())
			if err := send(); err != nil {
				require.Regexp(t, "unknown command|syntax error", err.Error())
				t.Skip("not supported by this server")
			}
			assert.Zero(t, rdb.Exists(ctx, key).Val(), "a missing key is not created")

			require.NoError(t, rdb.Set(ctx, key, "B", 0).Err())
			require.NoError(t, send())
			assert.Equal(t, "B", rdb.Get(ctx, key).Val())
			assert.Negative(t, rdb.PTTL(ctx, key).Val(), "B's key is not renewed")

			require.NoError(t, rdb.Set(ctx, key, "A", 0).Err())
			require.NoError(t, send())
			if tt.renews {
				assert.Positive(t, rdb.PTTL(ctx, key).Val())
			} else {
				assert.Zero(t, rdb.Exists(ctx, key).Val())
			}
		})
	}
}
