package safety_test

import (
	"maps"
	"slices"
	"sync"
	"time"

	"example.com/redislock/internal/harness/redistest"
)

// workloads are the workloads of one test case, one per lock.
type workloads []*workload

func (all workloads) links() []*redistest.Link {
	var links []*redistest.Link
	for _, w := range all {
		links = slices.AppendSeq(links, maps.Values(w.network))
	}
	return links
}

// each calls f for all workloads concurrently, and waits for the calls to return.
func (all workloads) each(f func(*workload)) {
	var wg sync.WaitGroup
	for _, w := range all {
		wg.Go(func() { f(w) })
	}
	wg.Wait()
}

// awaitProgress waits until every client has made n more increments, or the test has failed.
// All workloads are running when it returns.
func (all workloads) awaitProgress(n int64) {
	all.each(func(w *workload) {
		w.awaitProgress(n)
		w.rest.Lock() // while slower workloads catch up
	})
	all.each(func(w *workload) { w.rest.Unlock() })
	time.Sleep(2 * maxIdleTime)
}

// outliveLeases waits until every quiet holder is past the deadline that it has now, so that it has
// either renewed or lost its lock. The other clients rest meanwhile.
func (all workloads) outliveLeases() {
	all.each(func(w *workload) { w.rest.Lock() })
	defer all.each(func(w *workload) { w.rest.Unlock() })
	var last time.Time
	for _, w := range all {
		for _, h := range w.quiet {
			if deadline := h.deadline(); deadline.After(last) {
				last = deadline
			}
		}
	}
	time.Sleep(time.Until(last))
}
