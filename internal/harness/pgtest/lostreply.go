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
// reply that contains text. The meanwhile functions run before the client notices.
func LoseReply(t *testing.T, db *sql.DB, text string, meanwhile ...func()) *sql.DB {
	const identify = "SELECT current_setting('unix_socket_directories'), current_user"
	var host, user string
	require.NoError(t, db.QueryRow(identify).Scan(&host, &user))
	dsn := "host=" + host + " user=" + user + " dbname=postgres sslmode=disable"
	connector, err := pq.NewConnector(dsn)
	require.NoError(t, err)

	dialer := &lossyDialer{text: []byte(text), meanwhile: meanwhile}
	connector.Dialer(dialer)
	client := sql.OpenDB(connector)
	t.Cleanup(func() {
		_ = client.Close()
		assert.True(t, dialer.lost.Load(), "no reply was lost")
	})
	return client
}

type lossyDialer struct {
	text      []byte
	meanwhile []func()
	lost      atomic.Bool
}

func (d *lossyDialer) Dial(network, addr string) (net.Conn, error) {
	return d.DialTimeout(network, addr, 0)
}

func (d *lossyDialer) DialTimeout(network, addr string, timeout time.Duration) (net.Conn, error) {
	conn, err := net.DialTimeout(network, addr, timeout)
	if err != nil {
		return nil, err
	}
	return lossyConn{conn, d}, nil
}

type lossyConn struct {
	net.Conn
	dialer *lossyDialer
}

func (c lossyConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if bytes.Contains(b[:n], c.dialer.text) && c.dialer.lost.CompareAndSwap(false, true) {
		_ = c.Close()
		for _, f := range c.dialer.meanwhile {
			f()
		}
		return 0, io.EOF
	}
	return n, err
}
