package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// hintFor suggests a fix for a common configuration mistake, or returns "".
func hintFor(ctx context.Context, t target, err error) string {
	node := t.nodes[0]
	_, isCluster := t.rdb.(*redis.ClusterClient)
	isRedirect := redis.HasErrorPrefix(err, "MOVED ") || redis.HasErrorPrefix(err, "ASK ")
	message := err.Error()
	switch {
	case strings.Contains(message, "NOAUTH"):
		return "The server requires a password: set REDIS_PASSWORD or use -password-file."
	case strings.Contains(message, "cluster support disabled"):
		return "The server is not in cluster mode: omit -cluster."
	case isRedirect && !isCluster:
		return "This is one node of a cluster: use -cluster."
	case strings.Contains(message, "unknown command"):
		return sentinelHint(ctx, node)
	case errors.As(err, new(x509.HostnameError)):
		return "The certificate is for another host. Use a name that it lists. A cluster's nodes " +
			"must announce such names: see cluster-preferred-endpoint-type."
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "The certificate is not trusted. For a private CA, set SSL_CERT_FILE=$PWD/ca.pem " +
			"on Linux; elsewhere, add the CA to the system's trust store."
	case node.Network == "unix" || strings.Contains(message, "dial tcp"):
		return "" // TLS is not the problem
	case node.TLSConfig == nil && isDropped(err):
		return "If this port uses TLS, start the address with rediss://."
	case node.TLSConfig != nil && isFailedHandshake(err):
		return "If this port does not use TLS, start the address with redis://."
	default:
		return ""
	}
}

func sentinelHint(ctx context.Context, node *redis.Options) string {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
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

// isDropped reports whether the server closed the connection, as a TLS port does on plaintext.
func isDropped(err error) bool {
	var opErr *net.OpError
	isReset := errors.As(err, &opErr) && !opErr.Timeout()
	return isReset || errors.Is(err, io.EOF)
}

// isFailedHandshake reports whether err is what a plaintext port causes in a TLS client. Redis
// usually waits for the rest of a command, and sends no reply.
func isFailedHandshake(err error) bool {
	var netErr net.Error
	isTimeout := errors.As(err, &netErr) && netErr.Timeout()
	return isTimeout || isDropped(err) || errors.As(err, new(tls.RecordHeaderError))
}
