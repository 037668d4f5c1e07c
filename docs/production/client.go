// Package production has the client settings and the ACL rules that docs/redis-setup.md
// recommends. The page quotes them, make lift puts the settings into the smoke test, and the tests
// on real servers use both.
package production

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"github.com/redis/go-redis/v9"
)

// make lift copies the bodies of these functions, so each must stand alone and must not return.

// ConfigureSentinel makes a client leave a hung or unreachable Sentinel.
// Do not copy opts afterwards: the Dialer reads TLSConfig through this pointer.
func ConfigureSentinel(opts *redis.FailoverOptions) {
	// Moving to another Sentinel takes up to three timeouts, which must fit into DialTimeout.
	const timeout = 2 * time.Second
	opts.DialTimeout = 5 * timeout
	opts.ReadTimeout = timeout
	opts.MaxRetries = -1 // none
	opts.DialerRetries = 1

	// Keepalive closes all idle connections to a dead machine within about 8 s.
	tcp := &net.Dialer{KeepAliveConfig: net.KeepAliveConfig{
		Enable: true, Idle: 5 * time.Second, Interval: time.Second, Count: 3,
	}}
	dial := opts.Dialer // without a TLSConfig, this may be what adds TLS
	if dial == nil {
		dial = tcp.DialContext
	}
	opts.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		if opts.TLSConfig != nil { // checked only now, because it may be set last
			secure := &tls.Dialer{NetDialer: tcp, Config: opts.TLSConfig}
			return secure.DialContext(ctx, network, addr)
		}
		return dial(ctx, network, addr)
	}
}

// ConfigureCluster makes a client find a promoted replica before the lease runs out.
func ConfigureCluster(opts *redis.ClusterOptions) {
	opts.ClusterStateReloadInterval = 2 * time.Second // a dead primary cannot redirect
	opts.DialerRetries = 1                            // each dial to a dead machine takes 5 s
}

// ConfigureRedlockNode is for the client of each node of locks 06 and 07.
func ConfigureRedlockNode(opts *redis.Options) {
	opts.DialerRetries = 1 // report a refused connection at once
}

// ConfigureDeadlines is for production lock 03.
func ConfigureDeadlines(opts *redis.UniversalOptions) {
	opts.ContextTimeoutEnabled = true // a deadline also interrupts a command in flight
}
