package locktest

import (
	"context"
	"net"
	"sync/atomic"

	"github.com/redis/go-redis/v9"
)

// maxWrites is far more than any scenario needs.
const maxWrites = 2000

// link is the network path from one process to Redis.
type link struct {
	dropping atomic.Bool // requests vanish without an error, so the client has to time out
	writes   atomic.Int64
}

// configure routes a client's connections through the link.
func (l *link) configure(opts *redis.Options) {
	dial := opts.Dialer
	opts.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return linkConn{Conn: conn, link: l}, nil
	}
}

type linkConn struct {
	net.Conn
	link *link
}

func (c linkConn) Write(b []byte) (int, error) {
	if c.link.writes.Add(1) > maxWrites {
		// Commands take no virtual time, so a lock that retries without sleeping would spin
		// forever. Parking it lets the call time out.
		select {}
	}
	if c.link.dropping.Load() {
		return len(b), nil
	}
	return c.Conn.Write(b)
}
