package monitor_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/07-failover-demo/monitor"
	"example.com/redislock/docs/production"
	"example.com/redislock/internal/harness/redistest"
)

// addUser creates the user "locks" with only the given ACL rules.
func addUser(t *testing.T, server *redistest.Server, rules ...string) {
	redistest.NeedVersion(t, "7", "the documented ACL rules")
	all := strings.Fields("on >" + redistest.Password + " " + strings.Join(rules, " "))
	require.NoError(t, server.Client(t).ACLSetUser(ctx, "locks", all...).Err())
}

func connectAsUser(t *testing.T, server *redistest.Server, database int) *redis.Client {
	return redistest.NewClient(t, &redis.Options{
		Addr: server.Addr(), Username: "locks", Password: redistest.Password, DB: database,
	})
}

func TestReadmeSetupWithTheDocumentedRules(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	addUser(t, server, production.LockRules, production.AuditRules)
	require.NoError(t, server.Client(t).Set(ctx, "lock:order:2", "token", time.Hour).Err())
	mux := http.NewServeMux()
	locker := instrument(t.Context(), connectAsUser(t, server, 0), mux)

	require.Eventually(t, func() bool {
		response := httptest.NewRecorder()
		mux.ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/metrics", nil))
		return completeAudit.MatchString(response.Body.String())
	}, waitFor, tick, "no complete audit")
	require.NoError(t, locker.Do(ctx, "order:1", ttl, func(context.Context) error { return nil }))
	assert.Empty(t, redistest.Denials(t, server.Client(t)))
}

var completeAudit = regexp.MustCompile(`(?m)^redislock_audit_complete\{.*\} 1$`)

func TestAuditRulesInAnotherDatabase(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	addUser(t, server, production.AuditRules, production.OptionRules)
	seedKeys(t, redistest.NewClient(t, &redis.Options{Addr: server.Addr(), DB: 1}))

	report, err := monitor.Audit(ctx, connectAsUser(t, server, 1), monitor.Limits{})
	require.NoError(t, err)
	requireSeedReport(t, report)
	assert.Empty(t, redistest.Denials(t, server.Client(t)))
}

func TestAuditRulesOnAGrowingCluster(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t)
	servers := []*redistest.Server{cluster.Primary, cluster.Replica, cluster.Target}
	cluster.AddTarget()
	servers = append(servers, cluster.Target)
	auditWithout := func(removedRules string) monitor.Report {
		for _, server := range servers {
			addUser(t, server, production.AuditRules, production.ClusterRules, removedRules)
		}
		rdb := redis.NewClusterClient(&redis.ClusterOptions{
			Addrs:    []string{cluster.Primary.Addr()},
			Username: "locks", Password: redistest.Password,
		})
		defer func() { require.NoError(t, rdb.Close()) }()
		report, err := monitor.Audit(ctx, rdb, monitor.Limits{})
		require.NoError(t, err)
		return report
	}
	seedKeys(t, cluster.Primary.Client(t))
	cluster.BeginMigration("lock:immortal")
	require.True(t, cluster.MigrateKey("lock:immortal"))

	requireSeedReport(t, auditWithout(""))
	for _, server := range servers {
		assert.Empty(t, redistest.Denials(t, server.Client(t)))
	}

	// The client now uses CLUSTER SLOTS, as older ones do, which omits the new primary.
	assert.Regexp(t, "is importing its first slot", auditWithout("-cluster|shards").Gaps)
	assert.Regexp(t, `\+cluster\|nodes`, auditWithout("-cluster|shards -cluster|nodes").Gaps)

	cluster.FinishMigration("lock:immortal")
	for _, server := range servers {
		rdb := server.Client(t)
		knowsNewOwner := func() bool {
			ranges, _ := rdb.Do(ctx, "CLUSTER", "SLOTS").Slice()
			return len(ranges) == 4 // the slot splits Primary's range in two
		}
		require.Eventually(t, knowsNewOwner, waitFor, tick)
	}
	assert.Empty(t, auditWithout("-cluster|shards").Gaps)
}
