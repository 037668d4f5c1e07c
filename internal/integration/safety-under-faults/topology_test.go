package safety_test

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/redistest"
)

const (
	// requestTimeout is generous, because each timeout costs a reconnect. On an overloaded machine,
	// a short one makes the overload sustain itself.
	requestTimeout = 3 * time.Second

	clusterReloadInterval = 2 * time.Second // as docs/production.md recommends
)

// persistent makes data survive a crash of the process. That needs no fsync.
var persistent = []string{"--appendonly", "yes", "--appendfsync", "no"}

// topology is a running Redis deployment.
type topology struct {
	primaries []*redistest.Server // the servers that store the locks at the start

	// newClient connects to one of the primaries through a network.
	newClient func(addr string, n network) redis.UniversalClient

	replica  *redistest.Server // set if the topology supports a failover
	failOver func(workloads)   // promotes replica without losing writes
	cluster  *redistest.Cluster
}

func standalone(t *testing.T) *topology { return startServers(t, 1) }

func independentNodes(t *testing.T) *topology { return startServers(t, 3) }

func startServers(t *testing.T, count int) *topology {
	topo := &topology{
		newClient: func(addr string, n network) redis.UniversalClient {
			opts := &redis.Options{Addr: addr, Dialer: n.dial, ReadTimeout: requestTimeout}
			return redis.NewClient(opts)
		},
	}
	for range count {
		topo.primaries = append(topo.primaries, redistest.Start(t, persistent...))
	}
	return topo
}

// oneAddress is a primary and a replica behind one DNS name, as managed services offer. After a
// failover the name points to the new primary, but open connections stay on the old one.
func oneAddress(t *testing.T) *topology {
	topo := standalone(t)
	primary := topo.primaries[0]
	topo.replica = primary.StartReplica()
	topo.failOver = func(all workloads) {
		primary.FailOverTo(topo.replica)
		for _, link := range all.links() {
			link.Move(topo.replica.Addr())
		}
	}
	return topo
}

func sentinel(t *testing.T) *topology {
	group := redistest.Config{Args: persistent}.StartGroup(t)
	return &topology{
		primaries: []*redistest.Server{group.Primary},
		replica:   group.Replica,
		failOver:  func(workloads) { group.PlannedFailover() },
		newClient: func(_ string, n network) redis.UniversalClient {
			opts := group.Options()
			opts.Dialer = n.dial
			opts.ReadTimeout = requestTimeout
			return redis.NewFailoverClient(opts)
		},
	}
}

func cluster(t *testing.T) *topology {
	c := redistest.Config{Args: persistent}.StartCluster(t)
	return &topology{
		primaries: []*redistest.Server{c.Primary},
		replica:   c.Replica,
		failOver:  func(workloads) { c.PlannedFailover() },
		cluster:   c,
		newClient: func(addr string, n network) redis.UniversalClient {
			return redis.NewClusterClient(&redis.ClusterOptions{
				Addrs:                      []string{addr},
				Dialer:                     n.dial,
				ReadTimeout:                requestTimeout,
				ClusterStateReloadInterval: clusterReloadInterval,
			})
		},
	}
}

// network maps the address of each primary to the link in front of it. Sentinel and Cluster
// clients discover addresses themselves, so the link has to be inserted when they dial.
type network map[string]*redistest.Link

func (n network) dial(ctx context.Context, protocol, addr string) (net.Conn, error) {
	if link, ok := n[addr]; ok {
		addr = link.Addr()
	}
	return new(net.Dialer).DialContext(ctx, protocol, addr)
}
