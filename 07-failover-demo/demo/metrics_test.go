package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/sim"
)

// families is a scrape, by metric name.
type families map[string]*dto.MetricFamily

// sum adds up the series of a metric that have a label. A histogram contributes its count.
func (f families) sum(metric, label, value string) int {
	var total float64
	for _, m := range f["redislock_"+metric].GetMetric() {
		for _, l := range m.GetLabel() {
			if l.GetName() == label && l.GetValue() == value {
				total += m.GetCounter().GetValue() + m.GetGauge().GetValue()
				total += float64(m.GetHistogram().GetSampleCount())
			}
		}
	}
	return int(total)
}

// runAndScrape runs the demo's only sale and then fetches its metrics over HTTP.
func runAndScrape(t *testing.T, d *demo) (saleResult, families) {
	t.Helper()
	d.metricsAddr = ":0"
	sale := requireDocumentedOutcome(t, d)[0]

	url, stop, err := d.metrics.serve(d.metricsAddr)
	require.NoError(t, err)
	defer stop()
	response, err := http.Get(url)
	require.NoError(t, err)
	defer response.Body.Close()
	require.Equal(t, http.StatusOK, response.StatusCode)
	parser := expfmt.NewTextParser(model.UTF8Validation)
	got, err := parser.TextToMetricFamilies(response.Body)
	require.NoError(t, err)
	return sale, got
}

func TestMetricsMatchTheEvents(t *testing.T) {
	t.Parallel()
	for _, lock := range []string{"00", "04", "07"} {
		t.Run(lock, func(t *testing.T) {
			if sim.RaceDetector && lock == "07" {
				t.Skip("five embedded servers are slow under the race detector")
			}
			d := newEmbeddedDemo(t, actNoFault, lock)
			sale, got := runAndScrape(t, d)

			acquired := sale.events.count(eventAcquired)
			assert.GreaterOrEqual(t, acquired, initialStock)
			assert.Equal(t, acquired, got.sum("attempts_total", "outcome", "acquired"))
			assert.Equal(t, acquired, got.sum("unlocks_total", "outcome", "released"))
			assert.Equal(t, acquired, got.sum("hold_seconds", "lock", sale.Lock))
			assert.Zero(t, got.sum("held", "lock", sale.Lock))
			for id := range d.workerCount {
				assert.Positive(t, got.sum("attempts_total", "worker", strconv.Itoa(id)), id)
			}
			if lock != "00" {
				assert.Positive(t, got.sum("attempts_total", "outcome", "taken"), "no contention")
			}
			retried := got.sum("commands_total", "outcome", "no_answer") > 0
			if lock == "04" && !retried {
				attempts := got.sum("attempts_total", "lock", sale.Lock)
				assert.Equal(t, attempts, got.sum("commands_total", "command", "acquire"))
				assert.Equal(t, acquired, got.sum("commands_total", "command", "release"))
			}
		})
	}
}

// This checks the table of symptoms in README.md.
func TestMetricsDistinguishTheActs(t *testing.T) {
	t.Parallel()
	const (
		disconnect = "broken connection"
		keyLost    = "key expired or stolen"
		notRenewed = "lease not renewed"
		lockError  = "acquire error"
	)
	for act, want := range map[string]struct{ present, absent []string }{
		actNoFault: {
			absent: []string{disconnect, keyLost, notRenewed},
		},
		actFailover: {
			present: []string{disconnect, keyLost},
			absent:  []string{notRenewed},
		},
		actRestarts: {
			present: []string{disconnect},
			absent:  []string{keyLost, notRenewed},
		},
		actPausedHolder: {
			present: []string{notRenewed, keyLost},
			absent:  []string{disconnect, lockError},
		},
		actHungRedis: {
			present: []string{notRenewed, lockError},
			absent:  []string{disconnect},
		},
	} {
		t.Run("act "+act, func(t *testing.T) {
			if sim.RaceDetector && act != actFailover {
				t.Skip("slow under the race detector; act 2 runs the same code")
			}
			t.Parallel()
			d := newDemo(t, act, "04")
			if act == actFailover {
				beforeFailover(d, func(s *sale) { crashAndAwaitDisconnect(t, s) })
			}
			_, got := runAndScrape(t, d)
			counts := map[string]int{
				disconnect: got.sum("commands_total", "outcome", "no_connection"),
				notRenewed: got.sum("leases_lost_total", "cause", "not_renewed"),
				lockError:  got.sum("attempts_total", "outcome", "error"),
				keyLost: got.sum("unlocks_total", "outcome", "stolen") +
					got.sum("unlocks_total", "outcome", "expired"),
			}
			for _, symptom := range want.present {
				assert.Positive(t, counts[symptom], symptom)
			}
			for _, symptom := range want.absent {
				assert.Zero(t, counts[symptom], symptom)
			}
		})
	}
}

// crashAndAwaitDisconnect makes the outage last until a worker has noticed it. Delayed workers
// could otherwise miss all of it, and go straight to the new primary.
func crashAndAwaitDisconnect(t *testing.T, s *sale) {
	s.group.Primary.Crash()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		gathered, err := s.metrics.Gather()
		require.NoError(c, err)
		got := families{}
		for _, family := range gathered {
			got[family.GetName()] = family
		}
		assert.Positive(c, got.sum("commands_total", "outcome", "no_connection"))
	}, stallTimeout, 20*time.Millisecond)
}

// The parent keeps only the last snapshot, so an older one must never overtake a newer one.
func TestMetricsAreEmittedInOrder(t *testing.T) {
	const goroutines, snapshotsEach = 10, 50
	gathered := prometheus.NewCounter(prometheus.CounterOpts{Name: "gathered"})
	registry := prometheus.NewRegistry()
	registry.MustRegister(gathered)
	var out bytes.Buffer
	w := &worker{
		out: json.NewEncoder(&out),
		metrics: prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
			gathered.Inc()
			return registry.Gather()
		}),
	}

	var wg sync.WaitGroup
	for range goroutines {
		wg.Go(func() {
			for range snapshotsEach {
				w.emitMetrics()
			}
		})
	}
	wg.Wait()

	events := json.NewDecoder(&out)
	for i := range goroutines * snapshotsEach {
		var e event
		require.NoError(t, events.Decode(&e))
		require.Contains(t, e.Metrics, fmt.Sprintf("\ngathered %d\n", i+1))
	}
}
