package quorum

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/lockcore"
)

// silenceMemory is how long an unanswered acquire counts against a node if no other follows.
const silenceMemory = 5 * time.Second

// A node is one of a Locker's independent Redis servers.
type node struct {
	server *lockcore.Server

	mu          sync.Mutex
	releases    map[string][]chan struct{} // those in progress, by key; each is closed when it ends
	silentSince time.Time                  // when the first acquire after a timely reply was sent
	lastAcquire time.Time                  // when the latest one was sent
	wasLate     bool                       // the latest reply was too late for a split vote
}

func newNode(rdb redis.UniversalClient) *node {
	return &node{server: lockcore.NewServer(rdb), releases: make(map[string][]chan struct{})}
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
