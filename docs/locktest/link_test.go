package locktest

import (
	"net"
	"testing"
	"testing/synctest"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/sim"
)

func TestClosedConnectionFails(t *testing.T) {
	ping := []byte("*1\r\n$4\r\nPING\r\n")
	for name, fault := range map[string]func(*link){
		"connected":   func(*link) {},
		"partitioned": (*link).partition,
	} {
		t.Run(name, func(t *testing.T) {
			var openErr, writeErr, readErr error
			sim.Run(t, func(w *sim.World) {
				l := &link{trial: &trial{}}
				client := w.AddClient("A", w.AddNode("Redis"), l.configure).Redis().(*redis.Client)
				conn, err := client.Options().Dialer(t.Context(), "", "")
				require.NoError(t, err)
				_, err = conn.Write(ping) // leaves a reply to read
				require.NoError(t, err)
				fault(l)
				_, openErr = conn.Write(ping)
				require.NoError(t, conn.Close())
				_, writeErr = conn.Write(ping)
				_, readErr = conn.Read(make([]byte, 1))
			})
			assert.NoError(t, openErr)
			assert.ErrorIs(t, writeErr, net.ErrClosed)
			assert.ErrorIs(t, readErr, net.ErrClosed)
		})
	}
}

func TestReadFailsOnlyAfterAPausedWrite(t *testing.T) {
	sim.Run(t, func(w *sim.World) {
		l := &link{trial: &trial{}}
		node := w.AddNode("Redis")
		a := w.AddClient("A", node, l.configure)
		conn, err := a.Redis().(*redis.Client).Options().Dialer(t.Context(), "", "")
		require.NoError(t, err)
		a.Freeze()
		go conn.Write([]byte("*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n"))
		synctest.Wait()
		require.NoError(t, conn.Close())

		read := make(chan error, 1)
		go func() {
			_, err := conn.Read(make([]byte, 1))
			read <- err
		}()
		synctest.Wait()
		assert.Empty(t, read)

		a.Thaw()
		assert.ErrorIs(t, <-read, net.ErrClosed)
		assert.Equal(t, "1", node.Value("n"))
	})
}
