package interview

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/testenv"
)

const channel = "released:order:1"

func TestHoldCountReleasesAtZero(t *testing.T) {
	_, rdb := connect(t)
	requireAcquired(t, rdb, "A")
	requireAcquired(t, rdb, "A")
	requireBusy(t, rdb, "B")

	require.Equal(t, 1, releaseHold(t, rdb, "A"))
	requireBusy(t, rdb, "B")
	require.Equal(t, 0, releaseHold(t, rdb, "A"))
	requireAcquired(t, rdb, "B")
}

func TestHoldCountTellsAWaiterTheTTL(t *testing.T) {
	server, rdb := connect(t)
	requireAcquired(t, rdb, "A")
	server.FastForward(10 * time.Second)
	require.Equal(t, 20*time.Second, requireBusy(t, rdb, "B"))

	requireAcquired(t, rdb, "A")
	require.Equal(t, ttl, requireBusy(t, rdb, "B"), "a nested acquire extends the TTL")
}

// The outer hold relies on its 30 s, whatever a nested call asks for.
func TestHoldCountNeverShortensTheTTL(t *testing.T) {
	server, rdb := connect(t)
	requireAcquired(t, rdb, "A")
	nested := rdb.Eval(t.Context(), acquireCountScript, []string{key}, "A", 500)
	require.ErrorIs(t, nested.Err(), redis.Nil)

	server.FastForward(time.Second)
	require.Equal(t, ttl-time.Second, requireBusy(t, rdb, "B"))
}

func TestHoldCountSparesTheNextHolder(t *testing.T) {
	server, rdb := connect(t)
	requireAcquired(t, rdb, "A")
	server.FastForward(ttl)
	requireAcquired(t, rdb, "B")

	require.Equal(t, -1, releaseHold(t, rdb, "A"))
	require.Equal(t, map[string]string{"B": "1"}, rdb.HGetAll(t.Context(), key).Val())
}

func TestHoldCountPublishesOnlyTheLastRelease(t *testing.T) {
	ctx := t.Context()
	_, rdb := connect(t)
	waiter := rdb.Subscribe(ctx, channel)
	defer func() { require.NoError(t, waiter.Close()) }()
	_, err := waiter.ReceiveTimeout(ctx, waitFor) // the subscription's confirmation
	require.NoError(t, err)
	requireAcquired(t, rdb, "A")
	requireAcquired(t, rdb, "A")

	releaseHold(t, rdb, "A")
	require.NoError(t, rdb.Publish(ctx, channel, "between the releases").Err())
	releaseHold(t, rdb, "A")

	for _, want := range []string{"between the releases", "released"} {
		got, err := waiter.ReceiveTimeout(ctx, waitFor)
		require.NoError(t, err)
		require.Equal(t, &redis.Message{Channel: channel, Payload: want}, got)
	}
}

// A acquires twice and releases once, which should leave one hold.
func TestHoldCountIsNotIdempotent(t *testing.T) {
	holdsAfterLostReply := map[string]string{"": "1", "acquire": "2", "release": ""}
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		ctx, rdb, keys := context.Background(), trial.Client.Redis(), []string{key}
		for range 2 {
			err := rdb.Eval(ctx, acquireCountScript, keys, "A", ttl.Milliseconds()).Err()
			require.ErrorIs(trial, err, redis.Nil)
		}
		require.NoError(trial, rdb.Eval(ctx, releaseCountScript, keys, "A", channel).Err())

		holds := trial.AddClient("B", trial.Node).Redis().HGet(ctx, key, "A").Val()
		assert.Equal(trial, holdsAfterLostReply[trial.LostReply], holds)
	})
}

func acquireHold(t *testing.T, rdb *redis.Client, owner string) *redis.Cmd {
	return rdb.Eval(t.Context(), acquireCountScript, []string{key}, owner, ttl.Milliseconds())
}

func requireAcquired(t *testing.T, rdb *redis.Client, owner string) {
	t.Helper()
	require.ErrorIs(t, acquireHold(t, rdb, owner).Err(), redis.Nil, "%s must acquire", owner)
}

// requireBusy returns the lock's remaining TTL.
func requireBusy(t *testing.T, rdb *redis.Client, owner string) time.Duration {
	t.Helper()
	millis, err := acquireHold(t, rdb, owner).Int()
	require.NoError(t, err, "the lock must be busy for %s", owner)
	return time.Duration(millis) * time.Millisecond
}

// releaseHold returns the number of holds left, or -1 if owner does not hold the lock.
func releaseHold(t *testing.T, rdb *redis.Client, owner string) int {
	t.Helper()
	left, err := rdb.Eval(t.Context(), releaseCountScript, []string{key}, owner, channel).Int()
	require.NoError(t, err)
	return left
}
