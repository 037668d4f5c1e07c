package compat_test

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
	old07 "example.com/redislock/internal/integration/backward-compat/testdata/released/07-failover-demo"
	"example.com/redislock/internal/locks"
	"example.com/redislock/internal/redistest"
	"example.com/redislock/internal/sim"
	"example.com/redislock/internal/sim/timeline"
)

// Any two versions of a lock exclude each other, with or without a holder name. Each renews and
// releases only its own key.
func TestRollingDeployment(t *testing.T) {
	for _, ch := range locks.Packages {
		released, ok := firstRelease[ch.Number()]
		if !ok {
			continue
		}
		versions := []version{
			released,
			current(ch, "current", locks.Options{}),
			current(ch, "current with holder", locks.Options{Holder: holderName}),
		}
		if ch.Nodes == 1 {
			versions = append(versions, releasedFair)
		}
		t.Run(ch.Dir, func(t *testing.T) {
			for _, a := range versions {
				for _, b := range versions {
					t.Run(a.name+", "+b.name, func(t *testing.T) {
						inSimulator(t, ch.Nodes, a, b)
					})
				}
			}
			t.Run("real servers", func(t *testing.T) { onRealServers(t, ch.Nodes, versions) })
		})
	}
}

// deployment has three clients of each node: process A's, process B's, and one for assertions.
type deployment struct {
	a, b, admin []redis.UniversalClient
}

func inSimulator(t *testing.T, nodes int, a, b version) {
	timeline.Run(t, func(w *sim.World) {
		var d deployment
		for range nodes {
			node := w.AddNode("Redis")
			d.a = append(d.a, w.AddClient("A", node).Redis())
			d.b = append(d.b, w.AddClient("B", node).Redis())
			d.admin = append(d.admin, w.AddClient("admin", node).Redis())
		}
		d.checkTakeover(w, a, b)
	})
}

// onRealServers checks all pairs. The clients still run in virtual time, which does not advance
// during network I/O, so a busy machine cannot cause a timeout.
func onRealServers(t *testing.T, nodes int, versions []version) {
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
		d := deployment{a: connect(t, proxied), b: connect(t, proxied), admin: connect(t, direct)}
		for _, a := range versions {
			for _, b := range versions {
				t.Logf("%s, %s", a.name, b.name)
				d.checkTakeover(t, a, b)
			}
		}
	})
}

func connect(t *testing.T, addrs []string) (clients []redis.UniversalClient) {
	for _, addr := range addrs {
		rdb := redis.NewClient(&redis.Options{Addr: addr, ReadTimeout: 30 * time.Second})
		t.Cleanup(func() { _ = rdb.Close() })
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
	versions := []version{releasedFair}
	for _, ch := range locks.Packages {
		if ch.Number() >= "03" {
			versions = append(versions, current(ch, ch.Dir, locks.Options{Holder: holderName}))
		}
	}
	for _, v := range versions {
		t.Run(v.name, func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				ctx := context.Background()
				node := w.AddNode("Redis")
				lock, err := v.open(w, w.AddClient("A", node).Redis()).tryLock(ctx)
				require.NoError(w, err)
				format := "[0-9a-f]{32} pod-7__shop " + time.Now().UTC().Format(time.RFC3339)
				if v.name == locks.Reentrant.Dir {
					format = "[0-9a-f]{32}:" + format + "," + format // owner:lease,acquisition
				}
				assert.Regexp(w, "^"+format+"$", node.Value(lockKey))
				require.NoError(w, lock.Unlock(ctx))
			})
		})
	}
}

// Old and new Guards read each other's values and reject each other's stale writes.
func TestOldAndNewGuardsShareData(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		ctx := context.Background()
		rdb := w.AddClient("A", w.AddNode("Redis")).Redis()
		oldGuard, newGuard := old07.NewGuard(rdb), failover.NewGuard(rdb)
		require.NoError(w, oldGuard.Write(ctx, "order:1", "one", 1))
		value, err := newGuard.Read(ctx, "order:1", 2)
		require.NoError(w, err)
		require.Equal(w, "one", value)
		require.ErrorIs(w, oldGuard.Write(ctx, "order:1", "late", 1), old07.ErrStale)
		require.NoError(w, oldGuard.Write(ctx, "order:1", "three", 3))
		require.ErrorIs(w, newGuard.Write(ctx, "order:1", "late", 2), failover.ErrStale)
	})
}
