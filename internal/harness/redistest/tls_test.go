package redistest

import (
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
)

func TestTLSServerRejectsPlainConnections(t *testing.T) {
	s := Config{TLS: true}.Start(t)
	require.NoError(t, s.Client(t).Ping(t.Context()).Err())

	plain := NewClient(t, &redis.Options{Addr: s.Addr(), MaxRetries: -1})
	require.Error(t, plain.Ping(t.Context()).Err())
}
