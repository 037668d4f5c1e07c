package redistest

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// listener accepts connections for a Link or a Proxy until the test ends.
type listener struct {
	port    int
	ctx     context.Context // cancelled when the test ends
	running sync.WaitGroup
	target  atomic.Pointer[string] // the address of the server
}

// Addr returns the host and port that clients connect to.
func (l *listener) Addr() string { return loopback(l.port) }

// Move sends new connections to another server, like a DNS update. Open ones are unaffected.
func (l *listener) Move(target string) { l.target.Store(&target) }

// listen opens a port. For each client it dials the server at target, and calls serve.
func (l *listener) listen(t T, target string, serve func(client, server net.Conn)) {
	t.Helper()
	l.Move(target)
	socket, err := net.Listen("tcp", loopback(0))
	if err != nil {
		t.Fatalf("redistest: %v", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	l.ctx = ctx
	l.port = socket.Addr().(*net.TCPAddr).Port
	t.Cleanup(func() {
		cancel()
		_ = socket.Close()
		l.running.Wait()
	})

	handle := func(client net.Conn) {
		server, err := new(net.Dialer).DialContext(ctx, "tcp", *l.target.Load())
		if err != nil {
			_ = client.Close()
			return
		}
		context.AfterFunc(ctx, func() {
			_ = client.Close()
			_ = server.Close()
		})
		serve(client, server)
	}
	l.running.Go(func() {
		for {
			client, err := socket.Accept()
			if err != nil {
				if ctx.Err() == nil {
					t.Errorf("redistest: %v", err)
				}
				return
			}
			l.running.Go(func() { handle(client) })
		}
	})
}

// sleep waits for d. It returns false if the test ends first.
func (l *listener) sleep(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-l.ctx.Done():
		return false
	}
}
