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

func TestChargeSkipsSettledPayment(t *testing.T) {
	server := miniredis.RunT(t)
	require.NoError(t, server.Set(key, "paid"))
	err := charge(ctx, connect(t, server.Addr()), key, func(context.Context, string) error {
		t.Error("a settled payment was sent to the provider")
		return nil
	})
	assert.NoError(t, err)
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
