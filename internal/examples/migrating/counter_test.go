package migrating

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	lock "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/testenv"
)

const lockName = "order:1"

// base is ahead of any clock, so a new counter does not pass it by itself.
const base int64 = 1 << 52

func ahead(n int64) string { return fmt.Sprint(base + n) }

type fixture struct {
	servers  []*miniredis.Miniredis
	nodes    []redis.UniversalClient
	from, to *lock.Locker
}

// newFixture starts one node for each of the given counters under the old prefix.
func newFixture(t *testing.T, counters ...string) fixture {
	var f fixture
	for range counters {
		server := miniredis.RunT(t)
		rdb := redis.NewClient(&redis.Options{Addr: server.Addr()})
		t.Cleanup(func() { _ = rdb.Close() })
		f.servers = append(f.servers, server)
		f.nodes = append(f.nodes, rdb)
	}
	timeout := lock.WithRequestTimeout(10 * time.Second) // for a busy machine
	var err error
	f.from, err = lock.New(f.nodes, timeout)
	require.NoError(t, err)
	f.to, err = lock.New(f.nodes, timeout, lock.WithKeyPrefix("shop:"))
	require.NoError(t, err)
	for i, counter := range counters {
		require.NoError(t, f.servers[i].Set(f.from.CounterKey(lockName), counter))
	}
	return f
}

func (f fixture) carryOver(t *testing.T) error {
	return carryOver(t.Context(), f.nodes, f.from, f.to, lockName)
}

// nextFence acquires and releases the lock, and returns the fencing token.
func nextFence(t require.TestingT, locker *lock.Locker) int64 {
	held, err := locker.TryLock(ctx, lockName, time.Minute)
	require.NoError(t, err)
	require.NoError(t, held.Unlock(ctx))
	return held.Fence()
}

func TestCarryOverKeepsTokensIncreasing(t *testing.T) {
	f := newFixture(t, ahead(3), ahead(41), ahead(41))
	guard := lock.NewGuard(f.nodes[0])
	require.NoError(t, guard.Write(t.Context(), lockName, "paid", base+41))
	err := guard.Write(t.Context(), lockName, "shipped", nextFence(t, f.to))
	require.ErrorIs(t, err, lock.ErrStale, "a new prefix restarts at the clock")

	require.NoError(t, f.carryOver(t))

	require.NoError(t, guard.Write(t.Context(), lockName, "shipped", nextFence(t, f.to)))
	require.ErrorIs(t, guard.Write(t.Context(), lockName, "paid", base+41), lock.ErrStale)
}

func TestCarryOverToOtherServers(t *testing.T) {
	old, fresh := newFixture(t, ahead(41)), newFixture(t, "0", "0", "0")
	require.NoError(t, carryOver(t.Context(), fresh.nodes, old.from, fresh.to, lockName))
	require.EqualValues(t, base+43, nextFence(t, fresh.to))
}

func TestCarryOverOnlyRaisesTheCounter(t *testing.T) {
	// oldCounter and newCounter are the values under the two prefixes before the migration.
	tests := []struct{ name, oldCounter, newCounter, want string }{
		{name: "lower", oldCounter: ahead(41), newCounter: ahead(9), want: ahead(42)},
		{name: "higher", oldCounter: ahead(41), newCounter: ahead(100), want: ahead(100)},
		{
			name:       "above 2^53",
			oldCounter: "1798000000123456788",
			newCounter: "1798000000123456788",
			want:       "1798000000123456789",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			f := newFixture(t, tt.oldCounter)
			require.NoError(t, f.servers[0].Set(f.to.CounterKey(lockName), tt.newCounter))
			require.NoError(t, f.carryOver(t))
			f.servers[0].CheckGet(t, f.to.CounterKey(lockName), tt.want)
		})
	}
}

func TestCarryOverRejectsAHeldLock(t *testing.T) {
	f := newFixture(t, "41")
	require.NoError(t, f.servers[0].Set("lock:"+lockName, "an old client"))
	require.ErrorIs(t, f.carryOver(t), lock.ErrNotAcquired)
	require.False(t, f.servers[0].Exists(f.to.CounterKey(lockName)))
}

func TestCarryOverCanBeRepeatedAfterAFailure(t *testing.T) {
	f := newFixture(t, ahead(41), ahead(41), ahead(41))
	key := f.to.CounterKey(lockName)
	require.NoError(t, f.servers[1].Set(key, "x"))
	require.ErrorContains(t, f.carryOver(t), "node 2")
	f.servers[1].CheckGet(t, key, "x")

	f.servers[1].Del(key)
	require.NoError(t, f.carryOver(t))
	for _, server := range f.servers {
		server.CheckGet(t, key, ahead(43))
	}
}

func TestCarryOverOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		from, err := lock.New([]redis.UniversalClient{trial.Client.Redis()})
		require.NoError(trial, err)
		trial.Node.Set(from.CounterKey(lockName), "41", 0)
		newNode := trial.AddNode("new Redis")
		nodes := []redis.UniversalClient{trial.Client.Connect(newNode)}
		to, err := lock.New(nodes)
		require.NoError(trial, err)

		err = carryOver(context.Background(), nodes, from, to, lockName)
		if trial.LostReply == "release" {
			require.ErrorIs(trial, err, lock.ErrReleaseUnconfirmed)
			err = carryOver(context.Background(), nodes, from, to, lockName)
		}
		require.NoError(trial, err)
		lastFence := trial.Node.Value(from.CounterKey(lockName))
		require.Equal(trial, lastFence, newNode.Value(to.CounterKey(lockName)))
	})
}
