package contract

import (
	"context"
	"net"
	"os"
	"sync/atomic"
	"syscall"

	"github.com/redis/go-redis/v9"
)

// keepalive imitates TCP keepalive, which closes a client's idle connections in a network outage.
type keepalive struct{ outages atomic.Int32 }

// closeConns makes writes to all existing connections fail with ETIMEDOUT. New connections work.
func (k *keepalive) closeConns() { k.outages.Add(1) }

// configure is a redisOption for a simulated client.
func (k *keepalive) configure(o *redis.Options) {
	dial := o.Dialer
	o.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		outagesAtDial := k.outages.Load()
		closed := func() bool { return k.outages.Load() > outagesAtDial }
		return &keepaliveConn{Conn: conn, closed: closed}, err
	}
}

type keepaliveConn struct {
	net.Conn
	closed func() bool
}

func (c *keepaliveConn) Write(b []byte) (int, error) {
	if c.closed() {
		return 0, &net.OpError{Op: "write", Err: os.NewSyscallError("write", syscall.ETIMEDOUT)}
	}
	return c.Conn.Write(b)
}
