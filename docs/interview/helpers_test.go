package interview

import (
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
)

const (
	key = "lock:order:1"
	ttl = 30 * time.Second
	// validity is the TTL minus the margin for clock drift, which is 1% and 2 ms.
	validity = 29698 * time.Millisecond
)

// connect starts an embedded Redis and returns it with a client.
func connect(t *testing.T) (*miniredis.Miniredis, *redis.Client) {
	server := miniredis.RunT(t)
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr()})
	t.Cleanup(func() { require.NoError(t, rdb.Close()) })
	return server, rdb
}

// noError returns a function that unwraps a (bool, error) result and fails t on an error.
func noError(t *testing.T) func(bool, error) bool {
	return func(ok bool, err error) bool {
		t.Helper()
		require.NoError(t, err)
		return ok
	}
}
