package main

import (
	"context"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"
)

const metricsInterval = 200 * time.Millisecond

// pushMetrics sends metrics to the parent, because a paused worker could not answer a scrape.
func (w *worker) pushMetrics(ctx context.Context) {
	for sleep(ctx, metricsInterval) == nil {
		w.emitMetrics()
	}
}

func (w *worker) emitMetrics() {
	w.metricsMu.Lock()
	defer w.metricsMu.Unlock()
	if text, err := encodeMetrics(w.metrics); err == nil {
		w.emit(event{Kind: eventMetrics, Metrics: text})
	}
}

func encodeMetrics(source prometheus.Gatherer) (string, error) {
	families, err := source.Gather()
	if err != nil {
		return "", err
	}
	var text strings.Builder
	for _, family := range families {
		if _, err := expfmt.MetricFamilyToText(&text, family); err != nil {
			return "", err
		}
	}
	return text.String(), nil
}
