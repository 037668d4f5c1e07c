package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// hintFor suggests a fix for a common configuration mistake, or returns "".
func hintFor(ctx context.Context, node *redis.Options, err error) string {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	message := err.Error()
	switch {
	case strings.Contains(message, "NOAUTH"):
		return "The server requires a password: set REDIS_PASSWORD or use -password-file."
	case strings.Contains(message, "cluster support disabled"):
		return "The server is not in cluster mode: omit -cluster."
	case strings.Contains(message, "unknown command"):
		return sentinelHint(ctx, node)
	case strings.Contains(message, "x509:"):
		return "The certificate is not trusted. For a private CA, set SSL_CERT_FILE=$PWD/ca.pem " +
			"on Linux; elsewhere, add the CA to the system's trust store."
	case node.Network == "unix" || strings.Contains(message, "dial tcp"):
		return "" // TLS is not the problem
	case node.TLSConfig == nil && acceptsTLS(ctx, node.Addr):
		return "This port uses TLS: start the address with rediss://."
	case node.TLSConfig != nil && !acceptsTLS(ctx, node.Addr):
		return "This port does not use TLS: try redis:// instead of rediss://."
	default:
		return ""
	}
}

func sentinelHint(ctx context.Context, node *redis.Options) string {
	rdb := redis.NewClient(node)
	defer rdb.Close()
	// The field is redis_mode, or server_mode since Valkey 8.0.
	if !strings.Contains(rdb.Info(ctx, "server").Val(), "_mode:sentinel") {
		return ""
	}
	host, port, _ := net.SplitHostPort(node.Addr)
	return fmt.Sprintf(
		"This is a Sentinel. Find the primary with: redis-cli -h %s -p %s SENTINEL MASTERS",
		host, port)
}

// acceptsTLS attempts a handshake. It sends no data, so the certificate need not be verified.
func acceptsTLS(ctx context.Context, addr string) bool {
	dialer := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}} // #nosec G402 -- no data
	conn, err := dialer.DialContext(ctx, "tcp", addr)
	if err != nil {
		return false
	}
	_ = conn.Close()
	return true
}
