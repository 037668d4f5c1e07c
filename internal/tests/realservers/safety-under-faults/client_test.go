package safety_test

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/docs/production"
	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
)

// settings selects the options of a go-redis client.
type settings string

const (
	recommended settings = "recommended settings" // by docs/redis-setup.md
	defaults    settings = "go-redis's defaults"
)

// clientSpec describes the clients of one process.
type clientSpec struct {
	chapter  locks.Chapter
	settings settings
	user     string
	network  network
	poolSize int // 0 for the default

	renewEvery time.Duration // of a holder; 0 for the default
}

// newLocker returns a Locker that has its own connections.
func (topo *topology) newLocker(t *testing.T, spec clientSpec, opts locks.Options) locks.Locker {
	return spec.chapter.New(opts, topo.newNodes(t, spec)...)
}

// newNodes returns a client for each primary.
func (topo *topology) newNodes(t *testing.T, spec clientSpec) []redis.UniversalClient {
	var nodes []redis.UniversalClient
	for _, s := range topo.primaries {
		rdb := topo.newClient(s.Addr(), spec)
		t.Cleanup(func() { _ = rdb.Close() })
		if topo.autoPipelining && spec.settings == recommended {
			pipeliner, err := rdb.AutoPipeline()
			require.NoError(t, err)
			nodes = append(nodes, pipeliner)
		} else {
			nodes = append(nodes, rdb)
		}
	}
	return nodes
}

func (topo *topology) newClient(addr string, spec clientSpec) redis.UniversalClient {
	common := topo.connectionOptions(addr, spec.user)
	common.PoolSize = spec.poolSize
	configure := spec.settings == recommended
	if configure && needsDeadlines(spec.chapter) {
		production.ConfigureDeadlines(common)
	}
	switch {
	case topo.group != nil:
		opts := common.Failover()
		// These settings turn off go-redis's retries, so a small lock gets them only if it must.
		if configure && (!spec.chapter.IsSmall || topo.needsSettings) {
			production.ConfigureSentinel(opts)
		}
		opts.Dialer = spec.network.reroute(opts.Dialer)
		return redis.NewFailoverClient(opts)
	case topo.cluster != nil:
		opts := common.Cluster()
		if configure {
			production.ConfigureCluster(opts)
		}
		opts.Dialer = spec.network.reroute(opts.Dialer)
		return redis.NewClusterClient(opts)
	default:
		opts := common.Simple()
		if configure && len(topo.primaries) > 1 {
			production.ConfigureRedlockNode(opts)
		}
		opts.Dialer = spec.network.reroute(opts.Dialer)
		return redis.NewClient(opts)
	}
}

// connectionOptions returns go-redis's defaults, with what it takes to connect and log in.
func (topo *topology) connectionOptions(addr, user string) *redis.UniversalOptions {
	tlsConfig := topo.config.TLSConfig()
	defaultDialer := redis.NewDialer(&redis.Options{
		TLSConfig: tlsConfig, DialTimeout: 5 * time.Second,
	})
	opts := &redis.UniversalOptions{
		Addrs:      []string{addr},
		ClientName: user,
		Username:   user,
		Password:   password,
		TLSConfig:  tlsConfig,
		Dialer:     defaultDialer, // explicit, so that a network can wrap it
	}
	if topo.group != nil {
		// A client uses the first Sentinel, and learns about the others from it.
		opts.Addrs = []string{topo.group.Sentinels[0].Addr()}
		opts.MasterName = topo.group.Options().MasterName
		opts.SentinelUsername = sentinelUser
		opts.SentinelPassword = password
	}
	return opts
}

// needsDeadlines reports whether a lock depends on go-redis to enforce its own timeouts.
func needsDeadlines(ch locks.Chapter) bool { return !ch.IsSmall && !renews(ch) }

// renews reports whether a lock has a watchdog.
func renews(ch locks.Chapter) bool { return ch.Number() >= "04" }

// network maps the address of each primary to the link in front of it. Sentinel and Cluster
// clients discover addresses themselves, so the link has to be inserted when they dial.
type network map[string]*redistest.Link

func (topo *topology) newNetwork(t *testing.T) network {
	n := network{}
	for _, s := range topo.primaries {
		n[s.Addr()] = redistest.NewLink(t, s.Addr())
	}
	return n
}

// lastLink returns the link to the node that a fault of one node affects.
func (topo *topology) lastLink(n network) *redistest.Link {
	return n[topo.primaries[len(topo.primaries)-1].Addr()]
}

// insertProxies reconnects the clients through a proxy behind each link. It cannot carry TLS.
func (n network) insertProxies(t *testing.T) []*redistest.Proxy {
	var proxies []*redistest.Proxy
	for addr, link := range n {
		proxy := redistest.NewProxy(t, addr)
		link.Move(proxy.Addr())
		link.KillConnections()
		proxies = append(proxies, proxy)
	}
	return proxies
}

type dialer = func(ctx context.Context, protocol, addr string) (net.Conn, error)

func (n network) reroute(dial dialer) dialer {
	return func(ctx context.Context, protocol, addr string) (net.Conn, error) {
		if link, ok := n[addr]; ok {
			addr = link.Addr()
		}
		return dial(ctx, protocol, addr)
	}
}
