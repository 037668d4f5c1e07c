package safety_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/docs/production"
	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
)

// The ACL users. Quiet holders have their own, so that its password can be rotated.
const (
	workerUser   = "worker"
	holderUser   = "holder"
	sentinelUser = "finder"
	password     = "secret"
)

// managed returns the configuration of servers that have TLS and the documented ACL rules, and
// whose data survives a crash of the process. That needs no fsync.
func managed() redistest.Config {
	config := redistest.Config{
		TLS:            true,
		Args:           []string{"--appendonly", "yes", "--appendfsync", "no"},
		SentinelConfig: []string{aclUser(sentinelUser, production.SentinelRules)},
	}
	for _, name := range []string{workerUser, holderUser} {
		line := aclUser(name, production.LockRules, production.OptionRules, production.ClusterRules,
			production.FairRules, production.ReentrantRules, production.FencingRules)
		config.Args = append(config.Args, strings.Fields("--"+line)...)
	}
	return config
}

func needManagedServers(t *testing.T) {
	t.Helper()
	redistest.NeedVersion(t, "7", "the documented ACL rules")
}

func withoutTLS(config redistest.Config) redistest.Config {
	config.TLS = false
	return config
}

func withoutPersistence(config redistest.Config) redistest.Config {
	config.Args = slices.Concat(config.Args, []string{"--appendonly", "no"})
	return config
}

// aclUser returns the line of a configuration file that defines a user.
func aclUser(name string, rules ...string) string {
	return "user " + name + " on >" + password + " " + strings.Join(rules, " ")
}

// topology is a running Redis deployment.
type topology struct {
	config    redistest.Config
	primaries []*redistest.Server // the servers that store the locks at the start
	others    []*redistest.Server // all other servers

	autoPipelining bool // the recommended clients use go-redis's experimental AutoPipeline

	replica  *redistest.Server // set if the topology supports a failover
	failOver func(workloads)   // promotes replica without losing writes
	group    *redistest.Group
	cluster  *redistest.Cluster

	needsSettings bool // as in the fault that will be injected
}

func standalone(t *testing.T, config redistest.Config) *topology {
	return &topology{config: config, primaries: []*redistest.Server{config.Start(t)}}
}

func autoPipelined(t *testing.T, config redistest.Config) *topology {
	topo := standalone(t, config)
	topo.autoPipelining = true
	return topo
}

func independentNodes(t *testing.T, config redistest.Config) *topology {
	nodes := []*redistest.Server{config.Start(t), config.Start(t), config.Start(t)}
	return &topology{config: config, primaries: nodes}
}

// oneAddress is a primary and a replica behind one DNS name, as managed services offer. After a
// failover the name points to the new primary, but open connections stay on the old one.
func oneAddress(t *testing.T, config redistest.Config) *topology {
	topo := standalone(t, config)
	primary := topo.primaries[0]
	topo.replica = primary.StartReplica()
	topo.others = []*redistest.Server{topo.replica}
	topo.failOver = func(all workloads) {
		primary.FailOverTo(topo.replica)
		for _, link := range all.links() {
			link.Move(topo.replica.Addr())
		}
	}
	return topo
}

func sentinel(t *testing.T, config redistest.Config) *topology {
	group := config.StartGroup(t)
	return &topology{
		config:    config,
		primaries: []*redistest.Server{group.Primary},
		others:    append([]*redistest.Server{group.Replica}, group.Sentinels...),
		replica:   group.Replica,
		failOver:  func(workloads) { group.PlannedFailover() },
		group:     group,
	}
}

func cluster(t *testing.T, config redistest.Config) *topology {
	c := config.StartCluster(t)
	return &topology{
		config:    config,
		primaries: []*redistest.Server{c.Primary},
		others:    []*redistest.Server{c.Replica, c.Target},
		replica:   c.Replica,
		failOver:  func(workloads) { c.PlannedFailover() },
		cluster:   c,
	}
}

// usableLocks returns the tested locks that can run on the topology. Only a quorum lock can use
// independent nodes.
func (topo *topology) usableLocks() []locks.Chapter {
	var usable []locks.Chapter
	for _, ch := range testedLocks {
		if len(topo.primaries) <= ch.Nodes {
			usable = append(usable, ch)
		}
	}
	return usable
}

// verifyPermissions checks that the ACL has denied nothing that the locks or go-redis need.
func (topo *topology) verifyPermissions(t *testing.T) {
	for _, s := range slices.Concat(topo.primaries, topo.others) {
		select {
		case <-s.Exited():
		default:
			assert.Empty(t, redistest.Denials(t, s.Client(t)), "denied by %s", s.Addr())
		}
	}
}
