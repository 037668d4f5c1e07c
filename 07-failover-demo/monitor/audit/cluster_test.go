package main

import (
	"crypto/x509"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/redistest"
)

const lockKey = "lock:order:1"

func TestClusterNodeWithoutClusterFlag(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t)
	primary := cluster.Primary.Client(t)
	require.NoError(t, primary.Set(t.Context(), lockKey, "token", time.Minute).Err())
	status, _, stderr := runAudit(t, "-cluster", "-addr", cluster.Target.Addr())
	assert.Equal(t, exitOK, status, stderr)

	require.NoError(t, primary.Persist(t.Context(), lockKey).Err())
	status, _, stderr = runAudit(t, "-cluster", "-addr", cluster.Target.Addr())
	assert.Equal(t, exitProblems, status, stderr)

	// Target cannot see the key, and Replica redirects.
	replica := cluster.Replica.Client(t)
	replicated := func() bool { return replica.DBSize(t.Context()).Val() == 1 }
	require.Eventually(t, replicated, 20*time.Second, 10*time.Millisecond)
	for _, node := range []*redistest.Server{cluster.Target, cluster.Replica} {
		status, stdout, stderr := runAudit(t, "-addr", node.Addr())
		assert.Equal(t, exitFailed, status)
		assert.Contains(t, stdout+stderr, "one node of a cluster")
		assert.Contains(t, stdout+stderr, "-cluster")
	}
}

func TestNodeWithAllSlotsNeedsNoClusterFlag(t *testing.T) {
	t.Parallel()
	node := redistest.Start(t, "--cluster-enabled", "yes")
	require.NoError(t, node.Client(t).ClusterAddSlotsRange(t.Context(), 0, 16383).Err())

	status, stdout, stderr := runAudit(t, "-addr", node.Addr())
	assert.Equal(t, exitOK, status, stdout+stderr)
}

// auditTLSCluster audits a cluster whose first node is given as redis-1.test. The nodes announce
// themselves as 127.0.0.1.
func auditTLSCluster(t *testing.T, seed *redistest.Server, roots *x509.CertPool) (int, string) {
	cfg, err := parseFlags([]string{"-cluster", "-addr", "rediss://redis-1.test"}, io.Discard)
	require.NoError(t, err)
	cfg.nodes[0].Addr = seed.Addr()        // in place of DNS
	cfg.nodes[0].TLSConfig.RootCAs = roots // in place of the system's trust store
	target := newTargets(cfg)[0]
	defer target.rdb.Close()
	var output strings.Builder
	return auditTarget(t.Context(), target, cfg, &output, &output), output.String()
}

func TestClusterCertificates(t *testing.T) {
	t.Parallel()
	const name, ip = "redis-1.test", "127.0.0.1"
	for testName, tt := range map[string]struct {
		seedHosts, otherHosts []string
		untrusted             bool
		status                int
		want                  string
	}{
		"each for its node": {
			seedHosts: []string{name, ip}, otherHosts: []string{ip},
			status: exitOK, want: "1 locks, 0 problems",
		},
		"all for the given name": {
			seedHosts: []string{name}, otherHosts: []string{name},
			status: exitOK, want: "1 locks, 0 problems",
		},
		"one for another host": {
			seedHosts: []string{name, ip}, otherHosts: []string{"other.test"},
			status: exitFailed, want: "The certificate is for another host",
		},
		"one untrusted": {
			seedHosts: []string{name, ip}, otherHosts: []string{ip}, untrusted: true,
			status: exitFailed, want: "The certificate is not trusted",
		},
	} {
		t.Run(testName, func(t *testing.T) {
			t.Parallel()
			cluster := redistest.Config{TLS: true}.StartCluster(t)
			seed, other := cluster.Target, cluster.Primary
			require.NoError(t, other.Client(t).Set(t.Context(), lockKey, "token", time.Hour).Err())
			roots := x509.NewCertPool()
			seed.ReplaceCertificate(roots, tt.seedHosts...)
			if tt.untrusted {
				other.ReplaceCertificate(x509.NewCertPool(), tt.otherHosts...)
			} else {
				other.ReplaceCertificate(roots, tt.otherHosts...)
			}

			status, output := auditTLSCluster(t, seed, roots)
			assert.Equal(t, tt.status, status)
			assert.Contains(t, output, tt.want)
			if tt.status == exitFailed {
				assert.Contains(t, output, other.Addr(), "the error must name the node")
			}
		})
	}
}

func TestClusterDuringMigration(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(*redistest.Cluster){
		"to an existing primary": func(*redistest.Cluster) {},
		"to a new primary":       (*redistest.Cluster).AddTarget,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := redistest.StartCluster(t)
			prepare(cluster)
			const moved, stuck, remaining = "lock:{a}:moved", "lock:{a}:stuck", "lock:{a}:remaining"
			primary := cluster.Primary.Client(t)
			require.NoError(t, primary.Set(t.Context(), moved, valueWithHolder, time.Hour).Err())
			require.NoError(t, primary.Set(t.Context(), remaining, "token", time.Hour).Err())
			require.NoError(t, primary.Set(t.Context(), stuck, "token", time.Hour).Err())
			cluster.BeginMigration(moved)
			require.True(t, cluster.MigrateKey(moved))

			status, stdout, stderr := runAudit(t, "-cluster", "-addr", cluster.Primary.Addr())
			assert.Equal(t, exitOK, status, stderr)
			assert.Contains(t, stdout, "3 locks, 0 problems")
			assert.Contains(t, stdout, "pod-7 since")

			require.NoError(t, primary.Persist(t.Context(), stuck).Err())
			require.True(t, cluster.MigrateKey(stuck))
			status, stdout, stderr = runAudit(t, "-cluster", "-addr", cluster.Primary.Addr())
			assert.Equal(t, exitProblems, status, stderr)
			assert.Contains(t, stdout, "3 locks, 1 problems")
		})
	}
}
