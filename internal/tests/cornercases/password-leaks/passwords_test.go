// Package passwords_test verifies that no password appears in a lock's errors, or in the output of
// the smoke test that `make lift` writes.
package passwords_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
)

// RunWithSecretCheck also catches what the locks or go-redis log.
func TestMain(m *testing.M) { os.Exit(redistest.RunWithSecretCheck(m)) }

var ctx = context.Background()

const ttl = 3 * time.Second

// This provokes authentication, renewal and release errors from every lock. It runs in virtual
// time, because failed renewals are reported only when the lease runs out.
func TestLocksDoNotLeakPasswords(t *testing.T) {
	for _, ch := range locks.Production {
		t.Run(ch.Dir, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { testErrorsOmitPassword(t, ch) })
		})
	}
}

func testErrorsOmitPassword(t *testing.T, ch locks.Chapter) {
	var servers []*miniredis.Miniredis
	var authorized, unauthorized []redis.UniversalClient
	for i := range ch.Nodes {
		server := miniredis.NewMiniRedis()
		t.Cleanup(server.Close)
		server.RequireAuth(redistest.Password)
		servers = append(servers, server)
		addr := fmt.Sprint("127.0.0.1:", i+1) // a quorum lock rejects duplicate addresses
		authorized = append(authorized, connect(t, server, addr, redistest.Password))
		unauthorized = append(unauthorized, connect(t, server, addr, redistest.SecretMarker))
	}
	defer time.Sleep(time.Minute) // virtual: lets background commands finish
	opts := locks.Options{RequestTimeout: time.Second}

	_, err := ch.New(opts, unauthorized...).TryLock(ctx, "order:1", ttl)
	requireNoSecret(t, err, "WRONGPASS")

	lock, err := ch.New(opts, authorized...).Lock(ctx, "order:1", ttl)
	require.NoError(t, err)
	synctest.Wait() // for the nodes outside the quorum
	for _, server := range servers {
		server.SetError("NOPERM this user has no permissions")
	}
	if lease, ok := lock.(locks.Lease); ok {
		<-lease.Context().Done()
		requireNoSecret(t, context.Cause(lease.Context()), "NOPERM")
	}
	requireNoSecret(t, lock.Unlock(ctx), "NOPERM")
}

// requireNoSecret requires that err reports the given reply from Redis, without a password.
func requireNoSecret(t *testing.T, err error, reply string) {
	t.Helper()
	require.ErrorContains(t, err, reply)
	require.NotContains(t, err.Error(), redistest.SecretMarker)
}

// connect returns a client that reaches the server in memory. The address is never dialled.
func connect(t *testing.T, server *miniredis.Miniredis, addr, password string) *redis.Client {
	opts, err := redis.ParseURL("redis://:" + password + "@" + addr)
	require.NoError(t, err)
	opts.Dialer = func(context.Context, string, string) (net.Conn, error) { return server.Dial() }
	return redistest.NewClient(t, opts)
}
