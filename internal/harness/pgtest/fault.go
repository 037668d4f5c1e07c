package pgtest

import (
	"bytes"
	"database/sql"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lib/pq"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// LoseReply returns another client of db's server. Its connection closes in place of the first
// reply that contains text.
func LoseReply(t *testing.T, db *sql.DB, text string) *sql.DB {
	return connect(t, db, &faultyDialer{lostReply: text})
}

// PauseBefore returns another client of db's server. It calls pause before it sends the first
// request that contains text.
func PauseBefore(t *testing.T, db *sql.DB, text string, pause func()) *sql.DB {
	return connect(t, db, &faultyDialer{pausedRequest: text, pause: pause})
}

// PauseAfter is like PauseBefore, but pauses at the first reply that contains text.
func PauseAfter(t *testing.T, db *sql.DB, text string, pause func()) *sql.DB {
	return connect(t, db, &faultyDialer{pausedReply: text, pause: pause})
}

func connect(t *testing.T, db *sql.DB, dialer *faultyDialer) *sql.DB {
	const identify = "SELECT current_setting('unix_socket_directories'), current_user"
	var host, user string
	require.NoError(t, db.QueryRow(identify).Scan(&host, &user))
	dsn := "host=" + host + " user=" + user + " dbname=postgres sslmode=disable"
	connector, err := pq.NewConnector(dsn)
	require.NoError(t, err)

	connector.Dialer(dialer)
	client := sql.OpenDB(connector)
	t.Cleanup(func() {
		_ = client.Close()
		assert.True(t, dialer.injected.Load(), "no message triggered the fault")
	})
	return client
}

// faultyDialer injects one fault into its connections.
type faultyDialer struct {
	lostReply, pausedRequest, pausedReply string // the text that triggers each kind
	pause                                 func()
	injected                              atomic.Bool
}

// inject uses up the fault if message is the first that contains text, and reports whether it did.
func (d *faultyDialer) inject(message []byte, text string) bool {
	matches := text != "" && bytes.Contains(message, []byte(text))
	return matches && d.injected.CompareAndSwap(false, true)
}

func (d *faultyDialer) Dial(network, addr string) (net.Conn, error) {
	return d.DialTimeout(network, addr, 0)
}

func (d *faultyDialer) DialTimeout(network, addr string, timeout time.Duration) (net.Conn, error) {
	conn, err := net.DialTimeout(network, addr, timeout)
	if err != nil {
		return nil, err
	}
	return faultyConn{conn, d}, nil
}

type faultyConn struct {
	net.Conn
	dialer *faultyDialer
}

func (c faultyConn) Write(b []byte) (int, error) {
	if c.dialer.inject(b, c.dialer.pausedRequest) {
		c.dialer.pause()
	}
	return c.Conn.Write(b)
}

func (c faultyConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if c.dialer.inject(b[:n], c.dialer.pausedReply) {
		c.dialer.pause()
	}
	if c.dialer.inject(b[:n], c.dialer.lostReply) {
		_ = c.Close()
		return 0, io.EOF
	}
	return n, err
}
