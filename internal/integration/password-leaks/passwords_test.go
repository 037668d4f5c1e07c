// Package passwords_test verifies that no password appears in a lock's errors, or in the output of
// the smoke test that `make lift` writes.
package passwords_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/locks"
	"example.com/redislock/internal/redistest"
)

// RunWithSecretCheck also catches what the locks or go-redis log.
func TestMain(m *testing.M) { os.Exit(redistest.RunWithSecretCheck(m)) }

var ctx = context.Background()

const ttl = 3 * time.Second

// This provokes authentication, renewal and release errors from every lock.
func TestLocksDoNotLeakPasswords(t *testing.T) {
	for _, ch := range locks.Packages {
		t.Run(ch.Dir, func(t *testing.T) {
			t.Parallel()
			var servers []*miniredis.Miniredis
			var right, wrong []redis.UniversalClient
			for range ch.Nodes {
				s := miniredis.RunT(t)
				s.RequireAuth(redistest.Password)
				servers = append(servers, s)
				right = append(right, client(t, s, redistest.Password))
				wrong = append(wrong, client(t, s, redistest.SecretMarker))
			}
			opts := locks.Options{RequestTimeout: time.Second}
			_, err := ch.New(opts, wrong...).TryLock(ctx, "order:1", ttl)
			requireNoSecret(t, err)
			lock, err := ch.New(opts, right...).Lock(ctx, "order:1", ttl)
			require.NoError(t, err)
			for _, s := range servers {
				s.SetError("NOPERM this user has no permissions")
			}
			if lock, ok := lock.(locks.Lease); ok {
				<-lock.Context().Done()
				requireNoSecret(t, context.Cause(lock.Context()))
			}
			err = lock.Unlock(ctx)
			requireNoSecret(t, err)
		})
	}
}

func requireNoSecret(t *testing.T, err error) {
	t.Helper()
	require.Error(t, err)
	require.NotContains(t, err.Error(), redistest.SecretMarker)
}

func client(t *testing.T, s *miniredis.Miniredis, password string) redis.UniversalClient {
	opts, err := redis.ParseURL("redis://:" + password + "@" + s.Addr())
	require.NoError(t, err)
	c := redis.NewClient(opts)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// This runs a lifted lock's smoke test with valid and invalid addresses and passwords.
func TestSmokeTestDoesNotLeakPasswords(t *testing.T) {
	if os.Getenv("REDISLOCK_LONG") == "" {
		t.Skip("compiles a lifted lock: REDISLOCK_LONG=1")
	}
	root, module := "../../..", t.TempDir()
	for _, name := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile(filepath.Join(root, name))
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(module, name), text, 0o644))
	}
	binary := filepath.Join(module, "lock.test")
	for _, args := range [][]string{
		{"run", "-C", root, "./internal/gen", "lift", "04", filepath.Join(module, "lock"), "lock"},
		{"test", "-C", module, "-c", "-o", binary, "./lock"},
	} {
		out, err := exec.Command("go", args...).CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	s := miniredis.RunT(t)
	s.RequireAuth(redistest.Password)
	for _, c := range []struct{ addr, password, want string }{
		{"redis://:" + redistest.Password + "@" + s.Addr(), "", "PASS"},
		{s.Addr(), redistest.Password, "PASS"},
		{s.Addr(), redistest.SecretMarker, "WRONGPASS"},
		{"redis://:" + redistest.SecretMarker + "@" + s.Addr(), "", "WRONGPASS"},
		{"redis://:" + redistest.Password + "/%zz@" + s.Addr(), "", "is not a URL"},
		{"rediss://:" + redistest.Password + "@" + s.Addr(), "", "rediss:// is for a port with TLS"},
	} {
		cmd := exec.Command(binary, "-test.v", "-test.run=^TestLock$")
		cmd.Env = append(os.Environ(), "REDIS_ADDR="+c.addr, "REDIS_PASSWORD="+c.password)
		out, _ := cmd.CombinedOutput()
		require.NotContains(t, string(out), redistest.SecretMarker)
		require.Contains(t, string(out), c.want)
	}
}
