package redlock_test

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// The fastest node grants the lock and the other two are busy. This runs in virtual time, because
// it depends on the order of the replies.
func TestQuorumRollsBackBeforeReturning(t *testing.T) {
	sim.Run(t, func(w *sim.World) {
		free := w.AddNode("N1")
		w.AddNode("N2").Set(key, "another client", ttl)
		w.AddNode("N3").Set(key, "another client", ttl)
		a := w.AddClient("A", free)
		var clients []redis.UniversalClient
		for i, node := range w.Nodes() {
			client := a.Connect(node)
			client.AddHook(sim.Delay(time.Duration(i+1) * time.Millisecond))
			clients = append(clients, client)
		}
		locker, err := redlock.New(clients)
		require.NoError(w, err)

		_, err = locker.TryLock(context.Background(), name, ttl)
		assert.ErrorIs(w, err, redlock.ErrNotAcquired)
		assert.Empty(w, free.Value(key), "the failed attempt's key is still there")
	})
}

// A node that never confirms the acquire may still have set the key.
func TestQuorumRollsBackUnconfirmedNode(t *testing.T) {
	sim.Run(t, func(w *sim.World) {
		node := w.AddNode("N1")
		a := w.AddClient("A", node)
		a.LoseReply(resp.Acquires, 100) // more often than the lock retries
		a.Redis().AddHook(sim.Delay(time.Millisecond))
		locker, err := redlock.New([]redis.UniversalClient{a.Redis()})
		require.NoError(w, err)

		_, err = locker.TryLock(context.Background(), name, ttl)
		require.Error(w, err)
		require.NotEmpty(w, node.Value(key), "the node has executed the acquire")

		w.AdvanceTo(5 * time.Second)
		assert.Empty(w, node.Value(key), "the failed attempt's key is still there")
	})
}
