package production

import (
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"syscall"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Only real packet loss makes keepalive close a connection, and causing that needs root. So this
// test reads the options of the dialled socket.
func TestConfigureSentinelSetsKeepalive(t *testing.T) {
	dial := func(t *testing.T, server *httptest.Server) net.Conn {
		t.Cleanup(server.Close)
		opts := &redis.FailoverOptions{}
		ConfigureSentinel(opts)
		opts.TLSConfig = server.Client().Transport.(*http.Transport).TLSClientConfig
		conn, err := opts.Dialer(t.Context(), "tcp", server.Listener.Addr().String())
		require.NoError(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		return conn
	}
	t.Run("without TLS", func(t *testing.T) {
		assertKeepalive(t, dial(t, httptest.NewServer(nil)))
	})
	t.Run("with TLS", func(t *testing.T) {
		conn := dial(t, httptest.NewTLSServer(nil))
		require.IsType(t, &tls.Conn{}, conn)
		assertKeepalive(t, conn.(*tls.Conn).NetConn())
	})
}

func assertKeepalive(t *testing.T, conn net.Conn) {
	socket, err := conn.(*net.TCPConn).File()
	require.NoError(t, err)
	defer socket.Close()
	option := func(level, name int) int {
		value, err := syscall.GetsockoptInt(int(socket.Fd()), level, name)
		require.NoError(t, err)
		return value
	}
	assert.Equal(t, 1, option(syscall.SOL_SOCKET, syscall.SO_KEEPALIVE), "enabled")
	assert.Equal(t, 5, option(syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE), "idle seconds")
	assert.Equal(t, 1, option(syscall.IPPROTO_TCP, syscall.TCP_KEEPINTVL), "seconds between probes")
	assert.Equal(t, 3, option(syscall.IPPROTO_TCP, syscall.TCP_KEEPCNT), "probes")
}
