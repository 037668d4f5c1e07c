package mixed

import (
	"regexp"
	"strings"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/07-failover-demo/monitor"
	"example.com/redislock/internal/locks"
	v5ch04 "example.com/released/4238838/04-watchdog/production"
	v5monitor "example.com/released/4238838/07-failover-demo/monitor"
	v7ch04 "example.com/released/77657d3/04-watchdog/production"
	v7monitor "example.com/released/77657d3/07-failover-demo/monitor"
	v6ch04 "example.com/released/870a3f2/04-watchdog/production"
	v6monitor "example.com/released/870a3f2/07-failover-demo/monitor"
	v1ch04 "example.com/released/9324c4e/04-watchdog"
	v1monitor "example.com/released/9324c4e/07-failover-demo/monitor"
	v4ch04 "example.com/released/c1459f7/04-watchdog/production"
	v4monitor "example.com/released/c1459f7/07-failover-demo/monitor"
	v3ch04 "example.com/released/d3b731e/04-watchdog"
	v3monitor "example.com/released/d3b731e/07-failover-demo/monitor"
	v2fair "example.com/released/e31c5a0/04-watchdog/fair"
	v2monitor "example.com/released/e31c5a0/07-failover-demo/monitor"
)

// Dashboards and alerts depend on the name and the labels of each metric.
func TestReleasedMetricsExist(t *testing.T) {
	current := metrics(t, monitor.New())
	for release, m := range map[string]prometheus.Collector{
		v1: v1monitor.New(), v2: v2monitor.New(), v3: v3monitor.New(),
		v4: v4monitor.New(), v5: v5monitor.New(), v6: v6monitor.New(),
		v7: v7monitor.New(),
	} {
		assert.Subset(t, current, metrics(t, m), release)
	}
}

// descPattern parses a Desc's String, because it has no accessors.
var descPattern = regexp.MustCompile(`fqName: "(\w+)".*variableLabels: {(.*)}}`)

// metrics lists each label of each metric, as in "redislock_held{lock_name}".
func metrics(t *testing.T, c prometheus.Collector) (found []string) {
	descriptions := make(chan *prometheus.Desc)
	go func() {
		defer close(descriptions)
		c.Describe(descriptions)
	}()
	for d := range descriptions {
		match := descPattern.FindStringSubmatch(d.String())
		require.NotNil(t, match, d)
		for label := range strings.SplitSeq(match[2], ",") {
			found = append(found, match[1]+"{"+label+"}")
		}
	}
	return found
}

// A service may update its copy of the monitor and keep its copy of the lock.
func TestHookWithLocksFromOlderReleases(t *testing.T) {
	for release, open := range map[string]opener{
		v1: single(v1ch04.New), v2: single(v2fair.New), v3: single(v3ch04.New),
		v4: single(v4ch04.New), v5: single(v5ch04.New), v6: single(v6ch04.New),
		v7: single(v7ch04.New),
	} {
		t.Run(release, func(t *testing.T) {
			ctx := t.Context()
			m := monitor.New()
			rdb := redis.NewClient(&redis.Options{Addr: miniredis.RunT(t).Addr()})
			defer rdb.Close()
			rdb.AddHook(m.Hook("redis"))
			l := open(t, rdb)

			lock, err := l.tryLock(ctx)
			require.NoError(t, err)
			_, err = l.tryLock(ctx)
			require.Error(t, err)
			require.NoError(t, lock.(locks.Lease).Extend(ctx, ttl))
			require.NoError(t, lock.Unlock(ctx))

			assert.Subset(t, commandCounts(t, m), map[string]float64{
				"acquire done": 1, "acquire foreign": 1, "extend done": 1, "release done": 1,
			})
		})
	}
}

// commandCounts returns redislock_commands_total by command and outcome.
func commandCounts(t *testing.T, m *monitor.Monitor) map[string]float64 {
	registry := prometheus.NewPedanticRegistry()
	require.NoError(t, registry.Register(m))
	families, err := registry.Gather()
	require.NoError(t, err)
	counts := map[string]float64{}
	for _, family := range families {
		if family.GetName() != "redislock_commands_total" {
			continue
		}
		for _, metric := range family.GetMetric() {
			labels := map[string]string{}
			for _, label := range metric.GetLabel() {
				labels[label.GetName()] = label.GetValue()
			}
			counts[labels["command"]+" "+labels["outcome"]] += metric.GetCounter().GetValue()
		}
	}
	return counts
}
