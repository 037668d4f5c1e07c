package mixed

import (
	"context"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	v4ch07 "example.com/redislock/released/4683477/07-failover-demo/production"
	v1ch07 "example.com/redislock/released/9324c4e/07-failover-demo"
	v3ch07 "example.com/redislock/released/c1459f7/07-failover-demo/production"
	v2ch07 "example.com/redislock/released/e31c5a0/07-failover-demo"
	v5ch07 "example.com/redislock/released/e9d5efc/07-failover-demo/production"
)

// The current lock and any version of it exclude each other, with or without a holder name. Each
// renews and releases only its own key, and continues the other's fencing counter.
func TestRollingDeployment(t *testing.T) {
	for _, l := range lineages {
		t.Run(l.name, func(t *testing.T) {
			t.Parallel()
			for _, p := range l.pairs() {
				t.Run(p.String(), func(t *testing.T) { inSimulator(t, l.nodes, p) })
			}
			t.Run("real servers", func(t *testing.T) { onRealServers(t, l.nodes, l.pairs()) })
		})
	}
}

// pair has the versions that processes A and B run.
type pair struct{ a, b version }

func (p pair) String() string { return p.a.name + ", " + p.b.name }

// pairs returns every ordered pair that includes a current version.
func (l lineage) pairs() (pairs []pair) {
	for _, current := range []version{l.current, l.currentWithHolder()} {
		pairs = append(pairs, pair{current, l.current}, pair{current, l.currentWithHolder()})
		for _, released := range l.released {
			pairs = append(pairs, pair{current, released}, pair{released, current})
		}
	}
	return pairs
}

// deployment has three clients of each node: process A's, process B's, and one for assertions.
type deployment struct {
	a, b, admin []redis.UniversalClient
}

func inSimulator(t *testing.T, nodes int, p pair) {
	timeline.Run(t, func(w *sim.World) {
		w.StartIn(2030)
		var d deployment
		for range nodes {
			node := w.AddNode("Redis")
			d.a = append(d.a, w.AddClient("A", node).Redis())
			d.b = append(d.b, w.AddClient("B", node).Redis())
			d.admin = append(d.admin, w.AddClient("admin", node).Redis())
		}
		d.checkTakeover(w, p.a, p.b)
	})
}

// onRealServers checks all pairs. The clients still run in virtual time, which does not advance
// during network I/O, so a busy machine cannot cause a timeout.
func onRealServers(t *testing.T, nodes int, pairs []pair) {
	var direct, proxied []string
	for i := range nodes {
		server := redistest.Start(t)
		proxy := redistest.NewProxy(t, server.Addr())
		if i > nodes/2 {
			proxy.Delay(10 * time.Millisecond) // the quorum is reached before this node replies
		}
		direct = append(direct, server.Addr())
		proxied = append(proxied, proxy.Addr())
	}
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(30 * 365 * 24 * time.Hour) // to a date at which lock 07's fences are large
		d := deployment{a: connect(t, proxied), b: connect(t, proxied), admin: connect(t, direct)}
		for _, p := range pairs {
			t.Log(p)
			d.checkTakeover(t, p.a, p.b)
		}
	})
}

func connect(t *testing.T, addrs []string) (clients []redis.UniversalClient) {
	for _, addr := range addrs {
		rdb := redistest.NewClient(t, &redis.Options{Addr: addr, ReadTimeout: 30 * time.Second})
		clients = append(clients, rdb)
	}
	return clients
}

// checkTakeover lets A acquire the lock, deletes the key as if it had expired, and lets B acquire
// it while A still believes that it is the holder.
func (d deployment) checkTakeover(t require.TestingT, a, b version) {
	ctx := context.Background()
	lockerA, lockerB := a.open(t, d.a...), b.open(t, d.b...)
	lockA, err := lockerA.tryLock(ctx)
	require.NoError(t, err)
	d.requireHolder(t, lockA)
	_, err = lockerB.tryLock(ctx)
	require.ErrorIs(t, err, b.errNotAcquired)
	d.requireHolder(t, lockA)

	for _, rdb := range d.admin {
		require.NoError(t, rdb.Del(ctx, lockKey).Err())
	}
	lockB, err := lockerB.tryLock(ctx)
	require.NoError(t, err)
	d.requireHolder(t, lockB)
	if lease, ok := lockA.(locks.Lease); ok {
		require.ErrorIs(t, lease.Extend(ctx, time.Minute), a.errStolen)
		d.requireHolder(t, lockB)
	}
	require.ErrorIs(t, lockA.Unlock(ctx), a.errStolen)
	d.requireHolder(t, lockB)
	if fencedA, ok := lockA.(fenced); ok {
		require.Greater(t, lockB.(fenced).Fence(), fencedA.Fence())
	}

	if lease, ok := lockB.(locks.Lease); ok {
		require.NoError(t, lease.Extend(ctx, time.Minute))
		awaitReplies()
		for _, rdb := range d.admin {
			require.Greater(t, rdb.PTTL(ctx, lockKey).Val(), 40*time.Second)
		}
	}
	require.NoError(t, lockB.Unlock(ctx))
	awaitReplies()
	for _, rdb := range d.admin {
		require.Zero(t, rdb.Exists(ctx, lockKey).Val())
	}
}

type fenced interface{ Fence() int64 }

// requireHolder requires that every node stores the lock's token and fencing token.
func (d deployment) requireHolder(t require.TestingT, lock locks.Lock) {
	ctx := context.Background()
	awaitReplies()
	for _, rdb := range d.admin {
		require.Contains(t, rdb.Get(ctx, lockKey).Val(), tokenOf(lock))
		if lock, ok := lock.(fenced); ok {
			require.Equal(t, strconv.FormatInt(lock.Fence(), 10), rdb.Get(ctx, fenceKey).Val())
		}
	}
}

// awaitReplies lets the nodes outside a quorum reply. Virtual time advances only once they have.
func awaitReplies() { time.Sleep(time.Millisecond) }

// WithHolder stores "<random> <name> <time>", which operators and the audit parse.
func TestHolderNameFormat(t *testing.T) {
	versions := map[string]version{"released fair": releasedFair}
	for _, l := range lineages {
		versions[l.name] = l.currentWithHolder()
	}
	for name, v := range versions {
		t.Run(name, func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				ctx := context.Background()
				node := w.AddNode("Redis")
				lock, err := v.open(w, w.AddClient("A", node).Redis()).tryLock(ctx)
				require.NoError(w, err)
				format := "[0-9a-f]{32} pod-7__shop " + time.Now().UTC().Format(time.RFC3339)
				if name == "05" {
					format = "[0-9a-f]{32}:" + format + "," + format // owner:lease,acquisition
				}
				assert.Regexp(w, "^"+format+"$", node.Value(lockKey))
				require.NoError(w, lock.Unlock(ctx))
			})
		})
	}
}

type guard interface {
	Read(ctx context.Context, key string, fence int64) (string, error)
	Write(ctx context.Context, key, value string, fence int64) error
}

// Old and new Guards read each other's values and reject each other's stale writes.
func TestOldAndNewGuardsShareData(t *testing.T) {
	t.Run(v1, func(t *testing.T) { checkGuards(t, v1ch07.NewGuard, v1ch07.ErrStale) })
	t.Run(v2, func(t *testing.T) { checkGuards(t, v2ch07.NewGuard, v2ch07.ErrStale) })
	t.Run(v3, func(t *testing.T) { checkGuards(t, v3ch07.NewGuard, v3ch07.ErrStale) })
	t.Run(v4, func(t *testing.T) { checkGuards(t, v4ch07.NewGuard, v4ch07.ErrStale) })
	t.Run(v5, func(t *testing.T) { checkGuards(t, v5ch07.NewGuard, v5ch07.ErrStale) })
}

func checkGuards[G guard](t *testing.T, openOld func(redis.UniversalClient) G, oldErrStale error) {
	timeline.Run(t, func(w *sim.World) {
		ctx := context.Background()
		rdb := w.AddClient("A", w.AddNode("Redis")).Redis()
		oldGuard, newGuard := openOld(rdb), failover.NewGuard(rdb)
		require.NoError(w, oldGuard.Write(ctx, "order:1", "one", 1))
		value, err := newGuard.Read(ctx, "order:1", 2)
		require.NoError(w, err)
		require.Equal(w, "one", value)
		require.ErrorIs(w, oldGuard.Write(ctx, "order:1", "late", 1), oldErrStale)
		require.NoError(w, oldGuard.Write(ctx, "order:1", "three", 3))
		require.ErrorIs(w, newGuard.Write(ctx, "order:1", "late", 2), failover.ErrStale)

		// They take turns with one token, although only the new one numbers its writes.
		for i, writer := range []guard{newGuard, oldGuard, newGuard} {
			require.NoError(w, writer.Write(ctx, "order:1", strconv.Itoa(i), 4))
			for _, reader := range []guard{oldGuard, newGuard} {
				value, err := reader.Read(ctx, "order:1", 4)
				require.NoError(w, err)
				require.Equal(w, strconv.Itoa(i), value)
			}
		}
	})
}
