package sim_test

import (
	"bufio"
	"context"
	"testing"

	"github.com/alicebob/miniredis/v2/proto"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/sim"
)

// Older clients do not send HELLO, and cannot parse RESP3's push type.
func TestSubscriberWithoutRESP3GetsArrays(t *testing.T) {
	sim.Run(t, func(w *sim.World) {
		rdb := w.AddClient("A", w.AddNode("Redis")).Redis().(*redis.Client)
		conn, err := rdb.Options().Dialer(context.Background(), "", "")
		require.NoError(w, err)
		require.NoError(w, proto.Write(conn, []string{"SUBSCRIBE", "news"}))
		require.NoError(w, rdb.Publish(context.Background(), "news", "hello").Err())

		replies := bufio.NewReader(conn)
		for _, want := range []string{
			proto.Array(proto.String("subscribe"), proto.String("news"), proto.Int(1)),
			proto.Strings("message", "news", "hello"),
		} {
			got, err := proto.Read(replies)
			require.NoError(w, err)
			assert.Equal(w, want, got)
		}
	})
}
