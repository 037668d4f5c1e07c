package production

import (
	"crypto/tls"
	"net"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Without TLS, the first command would show the password to the network.
func TestConfigureSentinelKeepsTLS(t *testing.T) {
	const tlsHandshake, plainCommand = "\x16", "*"
	setConfig := func(opts *redis.FailoverOptions) { opts.TLSConfig = &tls.Config{} }
	setDialer := func(opts *redis.FailoverOptions) { opts.Dialer = new(tls.Dialer).DialContext }

	assert.Equal(t, tlsHandshake, firstByte(t, setConfig, ConfigureSentinel), "TLSConfig first")
	assert.Equal(t, tlsHandshake, firstByte(t, ConfigureSentinel, setConfig), "TLSConfig last")
	assert.Equal(t, tlsHandshake, firstByte(t, setDialer, ConfigureSentinel), "Dialer first")
	assert.Equal(t, tlsHandshake, firstByte(t, ConfigureSentinel, setDialer), "Dialer last")
	assert.Equal(t, plainCommand, firstByte(t, ConfigureSentinel), "no TLS")
}

// firstByte applies the steps to a client's options, and returns what its Sentinel receives first.
func firstByte(t *testing.T, steps ...func(*redis.FailoverOptions)) string {
	sentinel, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(t, err)
	defer sentinel.Close()
	deadline := time.Now().Add(time.Minute)
	require.NoError(t, sentinel.SetDeadline(deadline))

	opts := &redis.FailoverOptions{
		MasterName:    "mymaster",
		SentinelAddrs: []string{sentinel.Addr().String()},
	}
	for _, step := range steps {
		step(opts)
	}
	rdb := redis.NewFailoverClient(opts)
	t.Cleanup(func() { _ = rdb.Close() })
	go rdb.Ping(t.Context())

	conn, err := sentinel.Accept()
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, conn.SetDeadline(deadline))
	first := make([]byte, 1)
	_, err = conn.Read(first)
	require.NoError(t, err)
	return string(first)
}
