package safety_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/resp"
)

// failInProxy puts a proxy in front of each node. It reports a failure for an acquire and a release
// that Redis has executed, and then has no upstream for a second.
func failInProxy(t *testing.T, topo *topology, all workloads) {
	var proxies []*redistest.Proxy
	for _, w := range all {
		proxies = append(proxies, w.network.insertProxies(t)...)
	}
	for _, proxy := range proxies {
		proxy.FailUpstream(resp.Acquires, 1)
		proxy.FailUpstream(resp.Releases, 1)
	}
	for _, proxy := range proxies {
		fired := func() bool { return slices.ContainsFunc(proxy.Requests(), isRelease) }
		require.Eventually(t, fired, waitTimeout, pollInterval, "no release reached the proxy")
	}
	loseUpstream(proxies)

	all.verifyCleanup(topo, map[string]scenario{
		"release": func(p *probe) error {
			proxies := p.network.insertProxies(t)
			return p.unlockAfter(func() { loseUpstream(proxies) })
		},
		"acquire": func(p *probe) error {
			proxies := p.network.insertProxies(t)
			return p.failToAcquire(func() {
				for _, proxy := range proxies {
					proxy.FailUpstream(resp.Acquires, 1000) // more than any lock resends
				}
			})
		},
	})
}

// loseUpstream makes the proxies refuse every command for the next second.
func loseUpstream(proxies []*redistest.Proxy) {
	for _, proxy := range proxies {
		proxy.FailCommands("no upstream host")
		time.AfterFunc(time.Second, proxy.Recover)
	}
}

func isRelease(name string) bool { return name == "release" || name == "HDEL" }
