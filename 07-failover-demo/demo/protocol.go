package main

import "time"

// The demo runs its own executable as each worker. A worker reads its configuration from the
// environment and reports events as JSON lines on stdout. It waits before it starts selling and,
// depending on its role, in its first critical section. Each line on stdin is a go-ahead that ends
// one such wait.

// workerEnv holds a workerConfig in JSON.
const workerEnv = "FLASH_SALE_WORKER"

// firstWorker is the ID of the worker that holds the lock when a fault is injected.
const firstWorker = 0

type workerConfig struct {
	ID            int
	Role          role
	Lock          string
	TTL           time.Duration
	RenewEvery    time.Duration
	ShopAddr      string
	NodeAddrs     []string
	SentinelAddrs []string // if set, they manage one more node, which comes first
	MasterName    string
	SendMetrics   bool
}

// role is how a worker behaves in its first critical section.
type role int

const (
	sellNormally     role = iota
	workUntilGoAhead      // works until it gets a go-ahead or loses its lease
	waitBeforeWrite       // checks its lease, waits for a go-ahead, then writes regardless
)

type event struct {
	Worker int
	Kind   eventKind
	// Start and End delimit a finished critical section, in Unix nanoseconds. All workers run on
	// one machine, so their times are comparable.
	Start, End int64  `json:",omitempty"`
	Metrics    string `json:",omitempty"` // in the Prometheus text format
}

type eventKind string

const (
	eventReady    eventKind = "ready"
	eventBusy     eventKind = "busy" // found the lock held; rate-limited
	eventAcquired eventKind = "acquired"
	eventWaiting  eventKind = "waiting" // for a go-ahead, in the critical section
	eventMetrics  eventKind = "metrics"

	// Each critical section ends with one of these.
	eventSold    eventKind = "sold"
	eventSoldOut eventKind = "sold out"
	eventAborted eventKind = "aborted" // the lease was lost, so the worker did not write
	eventFenced  eventKind = "fenced"  // the shop rejected a stale fencing token
	eventFailed  eventKind = "failed"  // the shop was unavailable
)
