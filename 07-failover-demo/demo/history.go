package main

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// history is the workers' events in order of arrival.
type history []event

func (h history) countFunc(match func(event) bool) int {
	n := 0
	for _, e := range h {
		if match(e) {
			n++
		}
	}
	return n
}

func (h history) count(kind eventKind) int {
	return h.countFunc(func(e event) bool { return e.Kind == kind })
}

func (h history) countBy(worker int, kind eventKind) int {
	return h.countFunc(func(e event) bool { return e.Worker == worker && e.Kind == kind })
}

// countByOthers counts the events of all workers but the first.
func (h history) countByOthers(kind eventKind) int {
	return h.count(kind) - h.countBy(firstWorker, kind)
}

// minBusyOfOthers returns the fewest times that any worker but the first found the lock busy.
func (h history) minBusyOfOthers(workerCount int) int {
	fewest := math.MaxInt
	for id := firstWorker + 1; id < workerCount; id++ {
		fewest = min(fewest, h.countBy(id, eventBusy))
	}
	return fewest
}

// saleStats summarises a sale. Some JSON names differ from the fields', to keep -json stable.
type saleStats struct {
	Sold       int           `json:"sold"`
	Oversold   int           `json:"oversold"`
	MaxHolders int           `json:"together"` // most workers in the critical section at once
	Aborted    int           `json:"told"`
	Fenced     int           `json:"refused"`
	Failed     int           `json:"failed"`
	MaxIdle    time.Duration `json:"idle_ns"` // longest gap between critical sections
}

func (h history) stats() saleStats {
	sold := h.count(eventSold)
	maxHolders, maxIdle := h.occupancy()
	return saleStats{
		Sold:       sold,
		Oversold:   max(0, sold-initialStock),
		MaxHolders: maxHolders,
		Aborted:    h.count(eventAborted),
		Fenced:     h.count(eventFenced),
		Failed:     h.count(eventFailed),
		MaxIdle:    maxIdle,
	}
}

// occupancy sweeps over the starts and ends of all critical sections in time order.
func (h history) occupancy() (maxHolders int, maxIdle time.Duration) {
	type edge struct {
		at    int64 // in Unix nanoseconds
		delta int   // the change in the number of holders
	}
	var edges []edge
	for _, e := range h {
		if e.End != 0 {
			edges = append(edges, edge{at: e.Start, delta: +1}, edge{at: e.End, delta: -1})
		}
	}
	slices.SortFunc(edges, func(a, b edge) int {
		// At the same instant, an end comes before a start.
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.delta, b.delta))
	})

	holders := 0
	for i, e := range edges {
		if holders == 0 && i > 0 {
			maxIdle = max(maxIdle, time.Duration(e.at-edges[i-1].at))
		}
		holders += e.delta
		maxHolders = max(maxHolders, holders)
	}
	return maxHolders, maxIdle
}
