package main

import (
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// metricsStore keeps the latest metrics of each worker in the current sale.
type metricsStore struct {
	mu        sync.Mutex
	act, lock string
	byWorker  map[int]string
}

// reset starts a new sale.
func (s *metricsStore) reset(act, lock string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.act = act
	s.lock = lock
	s.byWorker = map[int]string{}
}

func (s *metricsStore) update(worker int, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byWorker[worker] = text
}

// Gather implements prometheus.Gatherer.
func (s *metricsStore) Gather() ([]*dto.MetricFamily, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all prometheus.Gatherers
	for worker, text := range s.byWorker {
		labels := prometheus.Labels{"act": s.act, "lock": s.lock, "worker": strconv.Itoa(worker)}
		all = append(all, prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
			return decodeMetrics(text, labels)
		}))
	}
	return all.Gather()
}

// serve exposes /metrics until stop is called. An address without a host binds to loopback.
func (s *metricsStore) serve(addr string) (url string, stop func(), err error) {
	if strings.HasPrefix(addr, ":") {
		addr = "127.0.0.1" + addr
	}
	listener, err := net.Listen("tcp", addr)
	if err != nil {
		return "", nil, err
	}
	mux := http.NewServeMux()
	mux.Handle("/metrics", promhttp.HandlerFor(s, promhttp.HandlerOpts{}))
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	go func() { _ = server.Serve(listener) }()
	return "http://" + listener.Addr().String() + "/metrics", func() { _ = server.Close() }, nil
}

// decodeMetrics parses the text format and adds labels to every series.
func decodeMetrics(text string, labels prometheus.Labels) ([]*dto.MetricFamily, error) {
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(text))
	if err != nil {
		return nil, err
	}
	for _, family := range families {
		for _, metric := range family.Metric {
			for name, value := range labels {
				metric.Label = append(metric.Label, &dto.LabelPair{Name: &name, Value: &value})
			}
			slices.SortFunc(metric.Label, func(a, b *dto.LabelPair) int {
				return strings.Compare(a.GetName(), b.GetName())
			})
		}
	}
	return slices.Collect(maps.Values(families)), nil
}
