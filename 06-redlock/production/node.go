package redlock

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// silenceMemory is how long an unanswered acquire counts against a node if no other follows.
const silenceMemory = 5 * time.Second

// A node is one of a Locker's independent Redis servers.
type node struct {
	rdb       redis.UniversalClient
	rollbacks *rollbackQueue

	mu          sync.Mutex
	releases    map[string][]chan struct{} // those in progress, by key; each is closed when it ends
	silentSince time.Time                  // when the first acquire after a timely reply was sent
	lastAcquire time.Time                  // when the latest one was sent
	wasLate     bool                       // the latest reply was too late for a split vote
}

func newNode(rdb redis.UniversalClient) *node {
	return &node{
		rdb:       rdb,
		rollbacks: newRollbackQueue(),
		releases:  make(map[string][]chan struct{}),
	}
}

// recordAcquire notes that an acquire is about to be sent.
func (n *node) recordAcquire() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.silentSince.IsZero() || time.Since(n.lastAcquire) > silenceMemory {
		n.silentSince = time.Now()
	}
	n.lastAcquire = time.Now()
}

// recordReply notes that the node has replied to an acquire. That ends its silence, unless its
// replies keep coming too late to decide a split vote. One late reply may be a new connection's.
func (n *node) recordReply(latency time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	late := latency >= maxSplitTimeout
	if !late || !n.wasLate {
		n.silentSince = time.Time{}
	}
	n.wasLate = late
}

// silence returns for how long the node has owed a timely reply to an acquire.
func (n *node) silence() time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.silentSince.IsZero() {
		return 0
	}
	return time.Since(n.silentSince)
}

// pendingReleases returns a channel for each release of key that is in progress.
func (n *node) pendingReleases(key string) []chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.releases[key])
}

// allPendingReleases is like pendingReleases, for every key.
func (n *node) allPendingReleases() []chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Concat(slices.Collect(maps.Values(n.releases))...)
}

// trackRelease lists a release of key as pending until done is closed.
func (n *node) trackRelease(key string, done chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.releases[key] = append(n.releases[key], done)
	go func() {
		<-done
		n.forgetRelease(key, done)
	}()
}

func (n *node) forgetRelease(key string, done chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	i := slices.Index(n.releases[key], done)
	n.releases[key] = slices.Delete(n.releases[key], i, i+1)
	if len(n.releases[key]) == 0 {
		delete(n.releases, key)
	}
}

// validateClients checks that there are clients, that they are safe, and that no server would
// vote twice.
func validateClients(clients []redis.UniversalClient) error {
	if len(clients) == 0 {
		return errNoNodes
	}
	seen := make(map[string]int)
	for i, rdb := range clients {
		if isNil(rdb) {
			return fmt.Errorf("lock: node %d is nil", i+1)
		}
		if err := checkClient(rdb); err != nil {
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
	client, ok := rdb.(*redis.Client)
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
