// Package clients_test verifies that the locks and chapter 07's storage refuse the go-redis clients
// that can admit two holders, and only those.
//
// The production locks tell auto-pipelined clients apart by behaviour that go-redis does not
// document. These tests pin it.
package clients_test

import (
	"context"
	"crypto/rand"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	storage "example.com/redislock/07-failover-demo"
	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// A user sends commands through a client: it is a lock or a storage.
type user struct {
	name    string
	isSmall bool // lock.go or storage.go
	use     func(context.Context, redis.UniversalClient) error
}

func users() []user {
	var all []user
	for _, ch := range locks.Production {
		all = append(all, lockUser(ch))
		if !ch.HasQueue {
			all = append(all, lockUser(ch.Small()))
		}
	}
	return append(all,
		user{"Guard.Read", false, func(ctx context.Context, rdb redis.UniversalClient) error {
			_, err := failover.NewGuard(rdb).Read(ctx, "stock", 1)
			return err
		}},
		user{"Guard.Write", false, func(ctx context.Context, rdb redis.UniversalClient) error {
			return failover.NewGuard(rdb).Write(ctx, "stock", "99", 1)
		}},
		user{"Read", true, func(ctx context.Context, rdb redis.UniversalClient) error {
			_, err := storage.Read(ctx, rdb, "stock", 1)
			return err
		}},
		user{"Write", true, func(ctx context.Context, rdb redis.UniversalClient) error {
			_, err := storage.Write(ctx, rdb, "stock", "99", 1)
			return err
		}},
	)
}

func lockUser(ch locks.Chapter) user {
	return user{ch.Name(), ch.IsSmall, func(ctx context.Context, rdb redis.UniversalClient) error {
		locker := ch.New(locks.Options{RequestTimeout: 10 * time.Second}, rdb)
		work := func(context.Context) error { return nil }
		return testenv.RetryTimeouts(ctx, testenv.NodeTimeout, func() error {
			return locker.Do(ctx, rand.Text(), time.Minute, work)
		})
	}}
}

func TestSafeClientsWork(t *testing.T) {
	for name, connect := range map[string]connector{
		"Client":                 plain,
		"ClusterClient":          cluster,
		"wrapped Client":         wrapped(plain),
		"embedded Client":        embedded(plain),
		"embedded ClusterClient": embedded(cluster),
		"embedded pipeliner":     embedded(pipelined(plain)),
		"pipelined Client":       pipelined(plain),
		"asynchronous Client":    asynchronous(plain),
	} {
		t.Run(name, func(t *testing.T) {
			rdb := connect(t)
			for _, u := range users() {
				assert.NoError(t, u.use(t.Context(), rdb), u.name)
			}
		})
	}
}

func TestClientsThatSwitchServersAreRefused(t *testing.T) {
	for name, connect := range map[string]connector{"Ring": ring, "MultiDBClient": multiDB} {
		t.Run(name, func(t *testing.T) {
			bare, inStruct := connect(t), embedded(connect)(t)
			for _, u := range users() {
				assertRefused(t, u, bare, name)
				assertRefused(t, u, inStruct, name)
			}
		})
	}
}

func TestProductionLocksRefuseUnsafeAutoPipelining(t *testing.T) {
	for name, tt := range map[string]struct {
		connect connector
		named   string
	}{
		"ClusterClient":              {pipelined(cluster), "ClusterClient"},
		"asynchronous ClusterClient": {asynchronous(cluster), "ClusterClient"},
		"embedded pipeliner":         {embedded(pipelined(cluster)), "ClusterClient"},
		"ClusterClient for Sentinel": {pipelined(failoverCluster), "ClusterClient"},
		"MultiDBClient":              {pipelined(multiDB), "MultiDBClient"},
		"asynchronous MultiDBClient": {asynchronous(multiDB), "MultiDBClient"},
	} {
		t.Run(name, func(t *testing.T) {
			rdb := tt.connect(t)
			for _, u := range users() {
				if !u.isSmall {
					assertRefused(t, u, rdb, tt.named)
				}
			}
		})
	}
}

func TestEveryNodeOfAQuorumIsChecked(t *testing.T) {
	nodes := []redis.UniversalClient{plain(t), plain(t), ring(t)}
	for _, ch := range []locks.Chapter{
		locks.Production06, locks.Small06, locks.Production07, locks.Small07,
	} {
		_, err := ch.New(locks.Options{}, nodes...).TryLock(t.Context(), "order:1", time.Minute)
		assert.ErrorContains(t, err, "Ring", ch.Name())
	}
}

func TestCheckOfAnAutoPipelinerDoesNotConnect(t *testing.T) {
	rdb := pipelined(plain)(t)
	for _, ch := range locks.Production {
		ch.New(locks.Options{}, rdb)
	}
	failover.NewGuard(rdb)
	assert.Zero(t, rdb.PoolStats().TotalConns)
}

// assertRefused asserts that the error names the client and a remedy, and that no script is sent.
func assertRefused(t *testing.T, u user, rdb redis.UniversalClient, named string) {
	t.Helper()
	var scripts scriptCounter
	rdb.AddHook(&scripts)
	err := u.use(t.Context(), rdb)
	assert.Regexp(t, named+".* is unsafe.*: use a Client", err, u.name)
	assert.Zero(t, scripts.Load(), u.name)
}
