package failover_test

import (
	"context"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/testenv"
)

func TestSellOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		ctx := context.Background()
		locker, err := failover.New([]redis.UniversalClient{trial.Client.Redis()})
		require.NoError(trial, err)
		seats := failover.NewGuard(trial.Client.Connect(trial.AddNode("storage")))

		// The second call is that of a buyer who has not received the first result.
		for range 2 {
			if err := sell(ctx, locker, seats, "A"); err != nil {
				assert.Equal(trial, "release", trial.LostReply)
				assert.ErrorIs(trial, err, failover.ErrReleaseUnconfirmed)
			}
		}
		assert.ErrorContains(trial, sell(ctx, locker, seats, "B"), "already sold to A")
	})
}
