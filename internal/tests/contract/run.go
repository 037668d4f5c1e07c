package contract

import (
	"flag"
	"sync"
	"testing"
	"time"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/story"
)

// maxPrintedFailures keeps an assertion that fails in a loop from burying the timeline.
const maxPrintedFailures = 3

// maxPrintedEvents keeps the timeline of a load case from burying its failures.
const maxPrintedEvents = 1000

// Only tests import this package, and none of them needs the log.
func init() { sim.SilenceRedisLog() }

// Run tests the guarantees that all locks share. It needs no Redis. The calling test must not be
// parallel, because some cases change process-wide settings.
func Run(t *testing.T, ch locks.Chapter) {
	t.Helper()
	runInProcess(t, ch, commonCases)
}

// RunRenewal is like [Run] for the guarantees of a lock that renews its lease.
func RunRenewal(t *testing.T, ch locks.Chapter) {
	t.Helper()
	runInProcess(t, ch, watchdogCases)
}

func runInProcess(t *testing.T, ch locks.Chapter, all []testCase) {
	t.Helper()
	cases := selectCases(all, ch, virtualTime, wallClock)
	if wouldFloodOutput() {
		runSummarized(t, ch, cases)
		return
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) { simulate(t, ch, c).report(t) })
	}
}

// wouldFloodOutput reports whether this is a plain "go test -v" of a whole chapter. Two lines for
// each passing subtest would then bury the chapter's own tests. With -run, -skip, -json or
// -timelines, the cases are listed as usual.
func wouldFloodOutput() bool {
	value := func(name string) string { return flag.Lookup(name).Value.String() }
	filtered := value("test.run") != "" || value("test.skip") != ""
	return value("test.v") == "true" && !filtered && !story.AllTimelines()
}

// runSummarized runs every case, but creates subtests only for those that fail.
func runSummarized(t *testing.T, ch locks.Chapter, cases []testCase) {
	t.Helper()
	passed := 0
	for _, c := range cases {
		if result := simulate(t, ch, c); result.failed() {
			t.Run(c.name, result.report)
		} else {
			passed++
		}
	}
	t.Logf("%d cases passed (list them with -run %s)", passed, t.Name())
}

// simulate runs one case without a real server.
func simulate(t *testing.T, ch locks.Chapter, c testCase) result {
	if c.only == wallClock {
		return newFixture(ch, nil).run(c)
	}
	var r result
	history := sim.Run(t, func(w *sim.World) {
		w.StartIn(2030) // so that lock 07 has its real fences
		f := newFixture(ch, simServer{w.AddNode("Redis"), w})
		f.world = w
		w.AtEnd(f.stopWatchdogs)
		r = f.run(c)
	})
	r.history = history
	return r
}

// RunOnRealRedis tests the guarantees that all locks share against redis-server.
func RunOnRealRedis(t *testing.T, ch locks.Chapter) {
	// The cases mostly wait for timeouts, so run more at once than t.Parallel would.
	concurrency := scaled(8, 4)
	idle := make(chan *redistest.Server, concurrency)
	for range concurrency {
		// The append-only file survives a killed process without fsync, which is slow.
		idle <- redistest.Start(t, "--appendonly", "yes", "--appendfsync", "no")
	}

	var wg sync.WaitGroup
	for _, c := range selectCases(commonCases, ch, realRedis) {
		server := <-idle
		wg.Go(func() {
			defer func() { idle <- server }()
			t.Run(c.name, func(t *testing.T) { runOnServer(t, ch, c, server).report(t) })
		})
	}
	wg.Wait()
}

// runOnServer runs one case in real time. Its deadlines and the request timeout grow to suit a
// busy machine. A deadline of 150 ms grows to 900 ms, which is still below the request timeout.
func runOnServer(t *testing.T, ch locks.Chapter, c testCase, server *redistest.Server) result {
	f := newFixture(ch, resetServer(t, server))
	defer f.stopWatchdogs()
	f.timeoutFactor = 6
	f.requestTimeout = 3 * time.Second
	return f.run(c)
}

// result is the outcome of one case with one lock.
type result struct {
	description string
	failures    []string
	history     *sim.History // nil outside the simulator
}

func (r result) failed() bool { return len(r.failures) > 0 }

func (r result) report(t *testing.T) {
	for _, failure := range r.failures[:min(len(r.failures), maxPrintedFailures)] {
		t.Error(failure)
	}
	readable := r.history == nil || len(r.history.Events) <= maxPrintedEvents
	if r.failed() && readable || story.AllTimelines() {
		timeline.PrintReport(t, r.description, r.history)
	}
}
