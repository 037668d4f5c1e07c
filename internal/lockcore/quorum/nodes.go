package quorum

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/lockcore"
)

// ErrNoNodes is the result of passing no clients, or of using a nil or zero Locker.
var ErrNoNodes = errors.New("lock: no Redis nodes")

// Nodes are the independent Redis servers of one Locker.
type Nodes []*node

// NewNodes checks the clients, without contacting their servers.
func NewNodes(clients []redis.UniversalClient) (Nodes, error) {
	if err := validateClients(clients); err != nil {
		return nil, err
	}
	if len(clients)%2 == 0 {
		slog.Warn("lock: an even number of nodes tolerates no more failures than one node fewer",
			"nodes", len(clients))
	}
	var nodes Nodes
	for _, rdb := range clients {
		nodes = append(nodes, newNode(rdb))
	}
	return nodes, nil
}

// WaitForReleases waits until the releases in progress have ended, or ctx is done.
func (nodes Nodes) WaitForReleases(ctx context.Context) error {
	var pending []chan struct{}
	for _, n := range nodes {
		pending = append(pending, n.allPendingReleases()...)
	}
	for _, done := range pending {
		select {
		case <-done:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// validateClients checks that there are clients, that they are safe, and that no server would
// vote twice.
func validateClients(clients []redis.UniversalClient) error {
	if len(clients) == 0 {
		return ErrNoNodes
	}
	seen := make(map[string]int)
	for i, rdb := range clients {
		if lockcore.IsNil(rdb) {
			return fmt.Errorf("lock: node %d is nil", i+1)
		}
		if err := lockcore.CheckClient(rdb); err != nil {
			return fmt.Errorf("lock: node %d: %w", i+1, err)
		}
		id := serverID(rdb)
		if first, ok := seen[id]; ok {
			return fmt.Errorf("lock: nodes %d and %d are the same server, %s", first+1, i+1, id)
		}
		seen[id] = i
	}
	return nil
}

// serverID returns the normalized address of a client's server, or the client's identity if it has
// no fixed address. It resolves no names, so it cannot recognize two names of one host.
func serverID(rdb redis.UniversalClient) string {
	client, ok := rdb.(interface{ Options() *redis.Options }) // a Client, or a type that embeds one
	if !ok {
		return fmt.Sprintf("%p", rdb)
	}
	opts := client.Options()
	if opts.Network == "unix" {
		return opts.Addr
	}
	host, port, err := net.SplitHostPort(opts.Addr)
	if err != nil { // a Sentinel client
		return fmt.Sprintf("%p", rdb)
	}
	return net.JoinHostPort(normalizeHost(host), strings.TrimLeft(port, "0"))
}

func normalizeHost(host string) string {
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	switch ip := net.ParseIP(host); {
	case host == "", host == "localhost", ip.Equal(net.IPv6loopback), ip.IsUnspecified():
		return "127.0.0.1"
	case ip != nil:
		return ip.String()
	default:
		return host
	}
}
