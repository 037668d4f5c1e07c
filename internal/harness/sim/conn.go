package sim

import (
	"bufio"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"

	"example.com/redislock/internal/harness/resp"
)

// conn is an in-memory net.Conn from a client to a node. Write executes each request synchronously
// and buffers its reply for Read. A real socket would not work, because synctest does not advance
// the clock while a goroutine waits for I/O.
type conn struct {
	client     *Client
	node       *Node
	peer       *server.Peer    // miniredis's end of the connection
	peerOutput strings.Builder // where peer writes each reply

	partial string // the start of an incomplete request

	// The world's mutex guards these fields.
	replies       string
	err           error         // why the connection is broken, or nil
	changed       chan struct{} // wakes a blocked Read
	readDeadline  time.Time
	writeDeadline time.Time
	subscribers   []*miniredis.Subscriber
}

func newConn(c *Client, n *Node) *conn {
	cn := &conn{client: c, node: n, changed: make(chan struct{}, 1)}
	cn.peer = server.NewPeer(bufio.NewWriter(&cn.peerOutput))
	return cn
}

// Write sends every complete request in b. It blocks while the client is paused.
func (cn *conn) Write(b []byte) (int, error) {
	cn.partial += string(b)
	for cn.partial != "" {
		reader := bufio.NewReaderSize(strings.NewReader(cn.partial), 64) // small, for speed
		args, raw, err := resp.ReadRequest(reader)
		if errors.Is(err, io.EOF) {
			break // The rest comes with the next Write.
		}
		if err != nil {
			return 0, err
		}
		cn.partial = cn.partial[len(raw):]
		if err := cn.client.send(&request{client: cn.client, conn: cn, args: args}); err != nil {
			return 0, err
		}
	}
	cn.client.world.mu.Lock()
	defer cn.client.world.mu.Unlock()
	if cn.client.world.ended {
		return 0, net.ErrClosed
	}
	return len(b), nil
}

// Read blocks until there is a reply, the deadline passes or the connection breaks. It also blocks
// while a fault has suspended the client's process.
func (cn *conn) Read(b []byte) (int, error) {
	for {
		cn.client.waitWhilePaused()
		n, err := cn.tryRead(b)
		if !errors.Is(err, errWouldBlock) {
			return n, err
		}
		timeout := time.NewTimer(cn.untilReadDeadline())
		select {
		case <-cn.changed:
		case <-timeout.C:
		}
		timeout.Stop()
	}
}

var errWouldBlock = errors.New("no reply yet")

// tryRead is a non-blocking Read.
func (cn *conn) tryRead(b []byte) (int, error) {
	cn.client.world.mu.Lock()
	defer cn.client.world.mu.Unlock()
	switch {
	case len(cn.replies) > 0:
		n := copy(b, cn.replies)
		cn.replies = cn.replies[n:]
		return n, nil
	case cn.err != nil:
		return 0, cn.err
	case !cn.readDeadline.IsZero() && !time.Now().Before(cn.readDeadline):
		return 0, os.ErrDeadlineExceeded
	}
	return 0, errWouldBlock
}

func (cn *conn) untilReadDeadline() time.Duration {
	const noDeadline = 1000 * time.Hour // Read simply waits again.
	cn.client.world.mu.Lock()
	defer cn.client.world.mu.Unlock()
	if cn.readDeadline.IsZero() {
		return noDeadline
	}
	return time.Until(cn.readDeadline)
}

// deliver buffers a reply. It requires the world's mutex.
func (cn *conn) deliver(reply string) {
	cn.replies += reply
	cn.wakeReader()
}

// fail breaks the connection. It requires the world's mutex.
func (cn *conn) fail(err error) {
	if cn.err == nil {
		cn.err = err
	}
	delete(cn.client.conns, cn)
	for _, sub := range cn.subscribers {
		for _, channel := range sub.Channels() {
			sub.Unsubscribe(channel)
		}
	}
	cn.wakeReader()
}

func (cn *conn) wakeReader() {
	select {
	case cn.changed <- struct{}{}:
	default:
	}
}

func (cn *conn) Close() error {
	cn.client.world.mu.Lock()
	defer cn.client.world.mu.Unlock()
	cn.fail(net.ErrClosed)
	return nil
}

func (cn *conn) SetReadDeadline(t time.Time) error {
	cn.client.world.mu.Lock()
	defer cn.client.world.mu.Unlock()
	cn.readDeadline = t
	cn.wakeReader()
	return nil
}

// SetWriteDeadline affects only a paused client, because nothing else blocks a small write.
func (cn *conn) SetWriteDeadline(t time.Time) error {
	cn.client.world.mu.Lock()
	defer cn.client.world.mu.Unlock()
	cn.writeDeadline = t
	return nil
}

func (cn *conn) writeTimedOut() bool {
	cn.client.world.mu.Lock()
	defer cn.client.world.mu.Unlock()
	return !cn.writeDeadline.IsZero() && !time.Now().Before(cn.writeDeadline)
}

func (cn *conn) SetDeadline(t time.Time) error {
	return errors.Join(cn.SetReadDeadline(t), cn.SetWriteDeadline(t))
}

func (cn *conn) LocalAddr() net.Addr  { return &net.TCPAddr{} }
func (cn *conn) RemoteAddr() net.Addr { return &net.TCPAddr{} }

func (cn *conn) broken() bool {
	cn.client.world.mu.Lock()
	defer cn.client.world.mu.Unlock()
	return cn.err != nil
}
