package redistest

import (
	"net"
	"sync"
	"time"
)

// Link is a TCP proxy that injects faults into whole connections. It does not parse the
// protocol, so it also carries replication, Sentinel and pub/sub traffic.
type Link struct {
	listener

	mu          sync.Mutex
	conns       map[*linkConn]bool
	latency     time.Duration
	silenced    bool
	partitioned bool
	stats       LinkStats

	// The faults for the connection that carries the next request.
	halfOpenNext, silenceNext bool
}

// LinkStats counts the effects of a Link's faults, so a test can verify that they fired.
type LinkStats struct {
	KilledConns  int
	DroppedBytes int
	DelayedBytes int
}

type linkConn struct {
	client, server     net.Conn
	halfOpen, silenced bool // guarded by Link.mu
}

// NewLink starts a link to the server at target.
func NewLink(t T, target string) *Link {
	t.Helper()
	l := &Link{conns: map[*linkConn]bool{}}
	l.listen(t, target, l.serve)
	return l
}

// ReplicaOf returns the [Start] args of a server that replicates over this link.
func (l *Link) ReplicaOf() []string { return replicaOf(l.port) }

// Delay adds d to every round trip, including those of a connection's handshake.
func (l *Link) Delay(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.latency = d
}

// Silence drops everything that the server sends. The other direction still works, so the server
// notices nothing.
func (l *Link) Silence() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.silenced = true
}

// Partition drops all traffic, on open and new connections. Neither end sees the other close.
func (l *Link) Partition() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.partitioned = true
}

// HalfOpen drops all traffic on the open connections without closing them, like a firewall that
// has lost its state. New connections work.
func (l *Link) HalfOpen() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := range l.conns {
		c.halfOpen = true
	}
}

// HalfOpenNext is like HalfOpen, for only the connection that carries the next request.
func (l *Link) HalfOpenNext() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.halfOpenNext = true
}

// SilenceNext is like Silence, for only the connection that carries the next request.
func (l *Link) SilenceNext() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.silenceNext = true
}

// KillConnections closes the open connections. New connections work.
func (l *Link) KillConnections() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := range l.conns {
		_ = c.client.Close()
		_ = c.server.Close()
		l.stats.KilledConns++
	}
	clear(l.conns)
}

// Stats returns the totals since the link was started.
func (l *Link) Stats() LinkStats {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.stats
}

func (l *Link) serve(client, server net.Conn) {
	c := &linkConn{client: client, server: server}
	l.mu.Lock()
	l.conns[c] = true
	l.mu.Unlock()
	l.running.Go(func() { l.forward(c, server, client) }) // requests
	l.forward(c, client, server)                          // replies
}

// forward copies one direction of a connection until either end closes.
func (l *Link) forward(c *linkConn, dst, src net.Conn) {
	defer l.disconnect(c, dst, src)
	buf := make([]byte, 32<<10)
	for {
		n, err := src.Read(buf)
		if err != nil {
			return
		}
		delay, drop := l.faultFor(c, src, n)
		if drop {
			continue
		}
		if !l.sleep(delay) {
			return
		}
		if _, err := dst.Write(buf[:n]); err != nil {
			return
		}
	}
}

// faultFor decides and records what happens to n bytes read from src.
func (l *Link) faultFor(c *linkConn, src net.Conn, n int) (delay time.Duration, drop bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	fromServer := src == c.server
	if !fromServer {
		c.halfOpen = c.halfOpen || l.halfOpenNext
		c.silenced = c.silenced || l.silenceNext
		l.halfOpenNext, l.silenceNext = false, false
	}
	switch {
	case l.partitioned, c.halfOpen, fromServer && (l.silenced || c.silenced):
		l.stats.DroppedBytes += n
		return 0, true
	case fromServer && l.latency > 0:
		l.stats.DelayedBytes += n
		return l.latency, false
	default:
		return 0, false
	}
}

// disconnect closes src, and also dst unless a fault keeps it from noticing.
func (l *Link) disconnect(c *linkConn, dst, src net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.conns, c)
	_ = src.Close()
	if !l.partitioned && !c.halfOpen {
		_ = dst.Close()
	}
}
