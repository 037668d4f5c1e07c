package realservers_test

import (
	"os"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog"
	"example.com/redislock/internal/harness/redistest"
)

// A frozen Redis executes a command that has timed out, and a paused one drops it. So each stall
// leaves a key in a case where the other does not, and the drill in docs/migrating.md needs both.
func TestStallCanLeaveAKeyWithoutAHolder(t *testing.T) {
	const longTTL = 12 * time.Hour // rules out expiry
	tests := map[string]struct {
		stall            func(*stallFixture) (resume func())
		keysAfterAcquire int
		keysAfterRelease int
	}{
		"frozen": {stall: (*stallFixture).freeze, keysAfterAcquire: 1, keysAfterRelease: 0},
		"paused": {stall: (*stallFixture).pause, keysAfterAcquire: 0, keysAfterRelease: 1},
	}
	for name, tt := range tests {
		t.Run(name+"/acquire", func(t *testing.T) {
			f := newStallFixture(t)

			resume := tt.stall(f)
			_, _, err := watchdog.Acquire(ctx, f.client, lockKey, "A", longTTL)
			require.ErrorIs(t, err, os.ErrDeadlineExceeded)
			resume()

			assert.Len(t, f.keys(), tt.keysAfterAcquire)
		})
		t.Run(name+"/release", func(t *testing.T) {
			f := newStallFixture(t)
			_, acquired, err := watchdog.Acquire(ctx, f.admin, lockKey, "A", longTTL)
			require.NoError(t, err)
			require.True(t, acquired)

			resume := tt.stall(f)
			_, err = watchdog.Release(ctx, f.client, lockKey, "A")
			require.ErrorIs(t, err, os.ErrDeadlineExceeded)
			resume()

			assert.Len(t, f.keys(), tt.keysAfterRelease)
		})
	}
}

// stallFixture is a server whose stalls last until the test ends them, however slow the machine is.
type stallFixture struct {
	t      *testing.T
	server *redistest.Server
	admin  *redis.Client
	client *redis.Client // times out quickly, so use it only during a stall
}

func newStallFixture(t *testing.T) *stallFixture {
	server := redistest.Start(t)
	client := redistest.NewClient(t, &redis.Options{
		Addr:         server.Addr(),
		ReadTimeout:  100 * time.Millisecond,
		WriteTimeout: waitTimeout,
		MaxRetries:   -1,
	})
	// Connect now: a frozen server would time out the handshake, and never get the lock's command.
	require.NoError(t, client.WithTimeout(waitTimeout).Ping(ctx).Err())
	admin := server.Client(t).WithTimeout(waitTimeout)
	return &stallFixture{t: t, server: server, admin: admin, client: client}
}

func (f *stallFixture) freeze() (resume func()) {
	f.server.Hang()
	return func() {
		f.server.Resume()
		f.awaitDisconnect()
	}
}

// pause uses the WRITE mode, because the default mode would block CLIENT UNPAUSE too.
// Both modes block the lock's scripts.
func (f *stallFixture) pause() (resume func()) {
	redistest.NeedVersion(f.t, "6.2", "CLIENT UNPAUSE")
	err := f.admin.Do(ctx, "CLIENT", "PAUSE", time.Hour.Milliseconds(), "WRITE").Err()
	require.NoError(f.t, err)
	return func() {
		f.awaitDisconnect() // first, or Redis could still execute the command
		require.NoError(f.t, f.admin.ClientUnpause(ctx).Err())
	}
}

// awaitDisconnect waits until only admin is connected. go-redis closes a connection that times out,
// and by the time that Redis notices, it has either executed or dropped the command.
func (f *stallFixture) awaitDisconnect() {
	require.Eventually(f.t, func() bool {
		return redistest.Info(f.admin, "connected_clients") == "1"
	}, waitTimeout, pollInterval)
}

func (f *stallFixture) keys() []string {
	keys, err := f.admin.Keys(ctx, "*").Result()
	require.NoError(f.t, err)
	return keys
}
