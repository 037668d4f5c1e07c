package failover_test

import (
	"context"
	"strings"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/testenv"
)

// A pauses past its TTL in sell's Write, and B tries to buy the seat meanwhile.
func TestSellAfterARejectedWrite(t *testing.T) {
	for _, test := range []struct {
		name        string
		replyIsLost bool // The write is stored before the pause, and resent after it.
		wantB       error
		wantRetry   error
		soldTo      string
	}{
		{name: "write delayed", wantRetry: errSold, soldTo: "B"},
		{name: "reply lost", replyIsLost: true, wantB: errSold, soldTo: "A"},
	} {
		t.Run(test.name, func(t *testing.T) {
			database := miniredis.RunT(t)
			simulate(t, func(t *testing.T, servers []*miniredis.Miniredis,
				nodes []redis.UniversalClient) {
				db, pausingDB := connect(t, database), connect(t, database)
				pause := func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
					if !strings.Contains(cmd.String(), "-- write") {
						return next(ctx, cmd)
					}
					if test.replyIsLost {
						require.NoError(t, next(ctx, cmd))
					}
					for _, server := range servers {
						server.FastForward(ttl)
					}
					assert.ErrorIs(t, sell(t.Context(), nodes, db, "B"), test.wantB)
					return next(ctx, cmd)
				}
				pausingDB.AddHook(sim.HookFunc(pause))

				assert.ErrorIs(t, sell(t.Context(), nodes, pausingDB, "A"), errStale)
				assert.ErrorIs(t, sell(t.Context(), nodes, db, "A"), test.wantRetry)
				assert.Equal(t, test.soldTo, database.HGet("guard:seat:12A", "value"))
			})
		})
	}
}

func TestSellOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		ctx := context.Background()
		nodes := []redis.UniversalClient{trial.Client.Redis()}
		db := trial.Client.Connect(trial.AddNode("storage")).(*redis.Client)

		// The second call is that of a buyer who has not received the first result.
		for range 2 {
			if err := sell(ctx, nodes, db, "A"); err != nil {
				assert.Equal(trial, "release", trial.LostReply)
				assert.ErrorIs(trial, err, failover.ErrLost)
			}
		}
		assert.ErrorIs(trial, sell(ctx, nodes, db, "B"), errSold)
	})
}
