package main

import (
	"context"
	"slices"
	"time"

	"example.com/redislock/internal/harness/redistest"
)

// act is a fault that is injected into a sale, and its documented effect on each lock.
type act struct {
	id    string // selects the act with -act
	name  string // labels its row in the summary
	title string // heads its table

	ttl        time.Duration
	renewEvery time.Duration // 0 for the lock's default

	sentinel     bool // the first node is a primary with a replica, managed by Sentinel
	needsRedis   bool // embedded servers cannot simulate the fault
	needsSIGSTOP bool // a worker is paused with SIGSTOP
	firstRole    role // of the worker that holds the lock when the fault is injected
	inject       func(context.Context, *sale) error

	// The expected outcomes, as chapter numbers.
	oversells []string
	fences    []string // the storage rejects a stale write
	aborts    []string // the holder is told that its lease is lost
}

const (
	longTTL   = 30 * time.Second // outlasts the act, so only the fault can end a lease
	mediumTTL = 5 * time.Second  // outlasts the outage, yet bounds the wait for a leftover key
	shortTTL  = 1500 * time.Millisecond
)

// The IDs of the acts that run a sale. The other two are in waitact.go and queueact.go.
const (
	actNoFault      = "1"
	actFailover     = "2"
	actRestarts     = "3"
	actPausedHolder = "4"
	actHungRedis    = "5"
)

var acts = []act{
	{
		id:        actNoFault,
		name:      "no fault",
		title:     "no fault",
		ttl:       longTTL,
		inject:    noFault,
		oversells: []string{"00"},
	},
	{
		id:         actFailover,
		name:       "failover",
		title:      "the primary crashes; Sentinel promotes a stale replica",
		ttl:        50 * time.Second, // a leftover key must expire within stallTimeout
		renewEvery: 45 * time.Second, // a renewal would find the key gone, and stop the holder
		sentinel:   true,
		needsRedis: true,
		firstRole:  workUntilGoAhead,
		inject:     failOver,
		oversells:  []string{"01", "02", "03", "04", "05"},
	},
	{
		id:        actRestarts,
		name:      "restarts",
		title:     "up to two nodes crash and restart with their data",
		ttl:       mediumTTL,
		firstRole: workUntilGoAhead,
		inject:    restartNodes,
	},
	{
		id:           actPausedHolder,
		name:         "paused holder",
		title:        "the holder pauses past its TTL, then writes",
		ttl:          shortTTL,
		needsSIGSTOP: true,
		firstRole:    waitBeforeWrite,
		inject:       pauseHolder,
		oversells:    []string{"01", "02", "03", "04", "05", "06"},
		fences:       []string{"07"},
	},
	{
		id:         actHungRedis,
		name:       "hung Redis",
		title:      "one Redis node hangs for twice the TTL",
		ttl:        shortTTL,
		needsRedis: true,
		firstRole:  workUntilGoAhead,
		inject:     hangRedis,
		oversells:  []string{"01", "02", "03"},
		aborts:     []string{"04", "05"},
	},
}

func findAct(id string) (act, bool) {
	i := slices.IndexFunc(acts, func(a act) bool { return a.id == id })
	if i < 0 {
		return act{}, false
	}
	return acts[i], true
}

// missingRequirement names what this machine lacks to run the act, or returns "".
func (a act) missingRequirement(embedded bool) string {
	switch {
	case a.needsRedis && embedded:
		return "redis-server"
	case a.needsSIGSTOP && !redistest.CanHang:
		return "SIGSTOP"
	default:
		return ""
	}
}

// expects reports whether stats is the documented outcome for l. Extra aborts are allowed, because
// a loaded machine can stall for longer than a lease.
func (a act) expects(l lock, stats saleStats) bool {
	wantOversold := slices.Contains(a.oversells, l.Number())
	wantFenced := slices.Contains(a.fences, l.Number())
	wantAborted := slices.Contains(a.aborts, l.Number())
	switch {
	case stats.Sold < initialStock || stats.Failed > 0:
		return false
	case wantAborted && stats.Aborted == 0:
		return false
	default:
		return wantOversold == (stats.Oversold > 0) && wantFenced == (stats.Fenced > 0)
	}
}
