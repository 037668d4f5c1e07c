package choosing

import (
	"context"
	"errors"
	"sync"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

// Ten clients charge the same payment, and the provider's first reply is lost.
func TestChargeIsIdempotent(t *testing.T) {
	errTimeout := errors.New("timeout")
	var mu sync.Mutex
	requests := 0
	charged := map[string]bool{}
	provider := func(_ context.Context, idempotencyKey string) error {
		mu.Lock()
		defer mu.Unlock()
		requests++
		charged[idempotencyKey] = true
		if requests == 1 {
			return errTimeout
		}
		return nil
	}

	done, state := runConcurrently(t, "new", func(rdb redis.UniversalClient) (bool, error) {
		err := charge(ctx, rdb, key, provider)
		if errors.Is(err, errTimeout) {
			err = charge(ctx, rdb, key, provider)
		}
		return err == nil, err
	})
	assert.Equal(t, numClients, done)
	assert.Equal(t, "paid", state)
	assert.Len(t, charged, 1)
	assert.Greater(t, requests, 1)
}

// countCharges returns a provider that approves every request, and counts them.
func countCharges(charges *int) providerFunc {
	return func(context.Context, string) error {
		*charges++
		return nil
	}
}

func TestChargeSkipsSettledPayment(t *testing.T) {
	server := miniredis.RunT(t)
	rdb := connect(t, server.Addr())
	require.NoError(t, server.Set("payment:1", "paid"))
	require.NoError(t, server.Set("payment:2", "declined"))
	charges := 0
	provider := countCharges(&charges)

	assert.NoError(t, charge(ctx, rdb, "payment:1", provider))
	assert.ErrorContains(t, charge(ctx, rdb, "payment:2", provider), "declined")
	assert.ErrorContains(t, charge(ctx, rdb, "payment:3", provider), "missing")
	assert.Zero(t, charges)
}

// The client sends GET to a replica that has not seen the payment change.
func TestChargeIgnoresAStaleReplica(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		primary, replica := w.AddNode("primary"), w.AddNode("replica")
		primary.Set(key, "new", 0)
		replica.Set(key, "new", 0)
		client := w.AddClient("A", primary)
		reader := client.Connect(replica)
		route := func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
			if cmd.Name() == "get" {
				return reader.Process(ctx, cmd)
			}
			return next(ctx, cmd)
		}
		client.Redis().AddHook(sim.HookFunc(route))

		charges := 0
		assert.NoError(w, charge(ctx, client.Redis(), key, countCharges(&charges)))
		assert.Equal(w, 1, charges)
		assert.Equal(w, "paid", primary.Value(key))
	})
}

func TestChargeOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		trial.Node.Set(key, "new", 0)
		charges := 0
		assert.NoError(trial, charge(ctx, trial.Client.Redis(), key, countCharges(&charges)))
		assert.Equal(trial, 1, charges)
		assert.Equal(trial, "paid", trial.Node.Value(key))
	})
}

func TestChargeIsRecordedAfterTheCallerCancels(t *testing.T) {
	server := miniredis.RunT(t)
	require.NoError(t, server.Set(key, "new"))
	requestCtx, hangUp := context.WithCancel(ctx)
	err := charge(requestCtx, connect(t, server.Addr()), key, func(context.Context, string) error {
		hangUp()
		return nil
	})
	assert.NoError(t, err)
	server.CheckGet(t, key, "paid")
}
