// Package redistest runs real Redis servers on the loopback interface and injects faults.
//
// There are three topologies: a single [Server], a Sentinel [Group] and a [Cluster]. A [Config]
// starts them with TLS or other settings. Two TCP proxies simulate a bad network: a [Link] disturbs
// whole connections, and a [Proxy] parses the protocol to disturb single commands. Everything is
// stopped when the test ends. Programs that are not tests use a [Scope] in place of a *testing.T.
//
// Use this package for replication, failover and cluster routing, which package sim does not
// model. Test timing with package sim, in virtual time.
package redistest
