package fair_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/07-failover-demo/monitor"
	"example.com/redislock/internal/harness/redistest"
)

// The fair lock and chapter 04's lock exclude each other on the same key.
func TestFairAndWatchdogLocksExcludeEachOther(t *testing.T) {
	rdb := redistest.Start(t).Client(t)
	var wg sync.WaitGroup
	var holders atomic.Int32
	for range 8 {
		wg.Go(func() {
			for range 20 {
				holdBriefly(t, watchdog.New(rdb), &holders)
			}
		})
		wg.Go(func() {
			for range 5 {
				holdBriefly(t, fair.New(rdb), &holders)
			}
		})
	}
	wg.Wait()
}

func TestMonitorCountsAHandoff(t *testing.T) {
	rdb := redistest.Start(t).Client(t)
	metrics := monitor.New()
	locker := monitor.Wrap(metrics, "orders", fair.New(rdb), monitor.Errors{})
	held := mustLock(t, locker)
	waiter := startWaiter(t, locker)
	awaitQueueLength(t, rdb, 1)
	handOff(t, held, waiter)

	registry := prometheus.NewRegistry()
	registry.MustRegister(metrics)
	families, err := registry.Gather()
	require.NoError(t, err)
	const twoAcquisitions = `redislock_attempts_total.*"acquired".*counter:\{value:2`
	require.Regexp(t, twoAcquisitions, fmt.Sprint(families))
}
