package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"strings"

	"github.com/redis/go-redis/v9"
)

// target is a server or a cluster that gets its own report.
type target struct {
	name  string
	rdb   redis.UniversalClient
	nodes []*redis.Options // as given on the command line
}

// newTargets creates the clients without connecting.
func newTargets(cfg config) []target {
	if cfg.cluster {
		return []target{newClusterTarget(cfg.nodes)}
	}
	var targets []target
	for _, node := range cfg.nodes {
		targets = append(targets, target{
			name:  node.Addr,
			rdb:   redis.NewClient(node),
			nodes: []*redis.Options{node},
		})
	}
	return targets
}

// newClusterTarget takes the credentials and TLS settings from the first node.
func newClusterTarget(nodes []*redis.Options) target {
	opts := &redis.ClusterOptions{
		Username:              nodes[0].Username,
		Password:              nodes[0].Password,
		TLSConfig:             nodes[0].TLSConfig,
		ContextTimeoutEnabled: true,
	}
	if opts.TLSConfig != nil {
		opts.Dialer = clusterTLSDialer(opts.TLSConfig)
	}
	for _, node := range nodes {
		opts.Addrs = append(opts.Addrs, node.Addr)
	}
	return target{
		name:  "cluster " + strings.Join(opts.Addrs, ","),
		rdb:   redis.NewClusterClient(opts),
		nodes: nodes,
	}
}

type dialFunc = func(ctx context.Context, network, addr string) (net.Conn, error)

// clusterTLSDialer accepts a certificate for the first address, which the nodes of a managed
// cluster often share, or for the host that the node announces. A tls.Config can name only one.
func clusterTLSDialer(config *tls.Config) dialFunc {
	shared := tls.Dialer{Config: config}
	perNode := tls.Dialer{Config: config.Clone()}
	perNode.Config.ServerName = "" // the host that is dialled
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := shared.DialContext(ctx, network, addr)
		if errors.As(err, new(x509.HostnameError)) {
			return perNode.DialContext(ctx, network, addr)
		}
		return conn, err
	}
}

// redact returns err's message without passwords. Some servers echo the arguments of an unknown
// command, including AUTH.
func (t target) redact(err error) string {
	message := err.Error()
	for _, node := range t.nodes {
		if node.Password != "" {
			message = strings.ReplaceAll(message, node.Password, "***")
		}
	}
	return message
}
