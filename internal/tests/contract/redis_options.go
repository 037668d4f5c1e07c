package contract

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/sim"
)

// redisOption changes the configuration of a go-redis client.
type redisOption = func(*redis.Options)

// noRetries disables go-redis's own retries.
func noRetries(o *redis.Options) { o.MaxRetries = -1 }

// noRedial makes go-redis return the first dial error. Otherwise the request may time out between
// two dials, and a timeout does not prove that nothing was sent.
func noRedial(o *redis.Options) { o.DialerRetries = 1 }

// contextTimeouts makes go-redis apply context deadlines to I/O, which by default it does not.
func contextTimeouts(o *redis.Options) { o.ContextTimeoutEnabled = true }

func shortReadTimeout(o *redis.Options) { o.ReadTimeout = 500 * time.Millisecond }

// fastRetries keeps go-redis's number of retries but shortens its backoff, to save real time.
func fastRetries(o *redis.Options) {
	o.MinRetryBackoff = time.Millisecond
	o.MaxRetryBackoff = 10 * time.Millisecond
	o.DialerRetryTimeout = 5 * time.Millisecond
}

// noHealthCheck hides the socket from go-redis, as TLS does, so that it cannot detect that an idle
// connection is dead.
func noHealthCheck(o *redis.Options) {
	if o.Dialer == nil {
		o.Dialer = redis.NewDialer(&redis.Options{DialTimeout: 5 * time.Second})
	}
	sim.WrapConns(o, func(conn net.Conn) net.Conn { return struct{ net.Conn }{conn} })
}

// keepaliveErrors makes a broken simulated connection fail as if TCP keepalive had closed it.
func keepaliveErrors(o *redis.Options) {
	sim.WrapConns(o, func(conn net.Conn) net.Conn { return keepaliveConn{conn} })
}

type keepaliveConn struct{ net.Conn }

func (c keepaliveConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if errors.Is(err, io.EOF) {
		err = &net.OpError{Op: "read", Err: syscall.ETIMEDOUT}
	}
	return n, err
}

func poolSize(n int) redisOption {
	return func(o *redis.Options) { o.PoolSize = n }
}

func credentials(username, password string) redisOption {
	return func(o *redis.Options) {
		o.Username = username
		o.Password = password
	}
}

// dialError makes every dial fail with err, without touching the network.
func dialError(err error) redisOption {
	return func(o *redis.Options) {
		o.Dialer = func(context.Context, string, string) (net.Conn, error) {
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
		}
	}
}

// tlsTo connects to addr with TLS. If that is a plaintext port, the handshake fails: Redis does not
// reply, and Valkey 9.2 replies with an error in plaintext.
func tlsTo(addr string) redisOption {
	return func(o *redis.Options) {
		o.Addr = addr
		o.TLSConfig = &tls.Config{ServerName: "redis.example"}
		o.DialTimeout = 300 * time.Millisecond
	}
}
