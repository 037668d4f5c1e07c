package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/signal"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/redis/go-redis/v9"

	"example.com/redislock/07-failover-demo/monitor"
	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/locks"
)

const (
	workTime           = 2 * time.Millisecond // between reading and writing the stock
	busyReportInterval = 50 * time.Millisecond
	releaseTimeout     = 10 * time.Second
)

// worker is a process that sells items until the stock is gone.
type worker struct {
	workerConfig
	lock     lock
	locker   *monitor.Locker[locks.Lock]
	metrics  prometheus.Gatherer
	shop     shop
	goAheads <-chan struct{}

	mu  sync.Mutex // guards out
	out *json.Encoder

	metricsMu sync.Mutex // keeps metrics events in the order in which they were gathered
}

// runWorker is the main function of a worker process.
func runWorker(config string) error {
	signal.Ignore(os.Interrupt) // Ctrl-C reaches the whole process group; the parent cleans up
	ctx, goAheads := readGoAheads(os.Stdin)
	w := &worker{goAheads: goAheads, out: json.NewEncoder(os.Stdout)}
	if err := json.Unmarshal([]byte(config), &w.workerConfig); err != nil {
		return err
	}
	if err := w.connect(ctx); err != nil {
		return err
	}
	if w.SendMetrics {
		go w.pushMetrics(ctx)
		defer w.emitMetrics()
	}
	w.emit(event{Kind: eventReady})
	w.awaitGoAhead(ctx)
	w.sellAll(ctx)
	return nil
}

// readGoAheads delivers one go-ahead per line of stdin. The context is cancelled when the parent
// exits.
func readGoAheads(stdin io.Reader) (context.Context, <-chan struct{}) {
	ctx, cancel := context.WithCancel(context.Background())
	goAheads := make(chan struct{}, 2) // one to start, and one to continue
	go func() {
		defer cancel()
		lines := bufio.NewScanner(stdin)
		for lines.Scan() {
			goAheads <- struct{}{}
		}
	}()
	return ctx, goAheads
}

// connect creates the monitored locker and the client of the shop.
func (w *worker) connect(ctx context.Context) error {
	l, ok := findLock(w.Lock)
	if !ok {
		return fmt.Errorf("unknown lock %q", w.Lock)
	}
	var nodes []redis.UniversalClient
	if len(w.SentinelAddrs) > 0 {
		opts := &redis.FailoverOptions{MasterName: w.MasterName, SentinelAddrs: w.SentinelAddrs}
		nodes = append(nodes, redis.NewFailoverClient(opts))
	}
	for _, addr := range w.NodeAddrs {
		nodes = append(nodes, redis.NewClient(&redis.Options{Addr: addr}))
	}
	m := monitor.New()
	for i, rdb := range nodes {
		// Connect now, so that the first acquire reaches every node before the fault does.
		_ = rdb.Ping(ctx).Err()
		rdb.AddHook(m.Hook(fmt.Sprintf("node-%d", i+1)))
	}
	locker, err := l.Open(nodes, locks.Options{RenewEvery: w.RenewEvery})
	if err != nil {
		return err
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(m)

	w.lock = l
	w.locker = monitor.Wrap(m, lockName, locker, monitorErrors(l))
	w.metrics = registry
	w.shop = newShop(redis.NewClient(&redis.Options{Addr: w.ShopAddr}), l)
	return nil
}

func (w *worker) sellAll(ctx context.Context) {
	role := w.Role
	for {
		held, err := w.acquire(ctx)
		if err != nil {
			return // the parent has exited
		}
		start := time.Now()
		w.emit(event{Kind: eventAcquired})
		outcome := w.sellOne(ctx, held.Handle(), role)
		w.emit(event{Kind: outcome, Start: start.UnixNano(), End: time.Now().UnixNano()})
		w.release(ctx, held)
		if outcome == eventSoldOut {
			return
		}
		role = sellNormally
	}
}

// acquire polls with TryLock, so that it can tell the parent when it finds the lock busy.
func (w *worker) acquire(ctx context.Context) (*monitor.Lock[locks.Lock], error) {
	var lastReport time.Time
	for attempt := 0; ctx.Err() == nil; attempt++ {
		held, err := w.locker.TryLock(ctx, lockName, w.TTL)
		if err == nil {
			return held, nil
		}
		if errors.Is(err, w.lock.ErrNotAcquired) && time.Since(lastReport) > busyReportInterval {
			lastReport = time.Now()
			w.emit(event{Kind: eventBusy})
		}
		time.Sleep(backoff(attempt))
	}
	return nil, ctx.Err()
}

// backoff doubles from 2 ms to 64 ms. Its jitter keeps workers from splitting a quorum's votes
// repeatedly.
func backoff(attempt int) time.Duration {
	const (
		initial      = 2 * time.Millisecond
		maxDoublings = 5
	)
	limit := initial << min(attempt, maxDoublings)
	return limit/2 + rand.N(limit/2)
}

// sellOne is the critical section: read the stock, work, check the lease, write the stock.
func (w *worker) sellOne(ctx context.Context, held locks.Lock, role role) eventKind {
	leaseCtx := ctx // chapters 01 to 03 cannot report a lost lease
	if lease, ok := held.(locks.Lease); ok {
		leaseCtx = lease.Context()
	}
	token := locks.FenceOf(held)

	stock, err := w.shop.Read(ctx, token)
	if err != nil {
		return shopErrorEvent(err)
	}
	if stock <= 0 {
		return eventSoldOut
	}
	if role == workUntilGoAhead {
		w.emit(event{Kind: eventWaiting})
		w.awaitGoAhead(leaseCtx)
	} else {
		time.Sleep(workTime)
	}
	if leaseCtx.Err() != nil {
		return eventAborted
	}
	if role == waitBeforeWrite {
		w.emit(event{Kind: eventWaiting})
		w.awaitGoAhead(ctx)
	}
	if err := w.shop.Write(ctx, stock-1, token); err != nil {
		return shopErrorEvent(err)
	}
	return eventSold
}

func shopErrorEvent(err error) eventKind {
	if errors.Is(err, failover.ErrStale) {
		return eventFenced
	}
	return eventFailed
}

// release retries Unlock while its outcome is unknown.
func (w *worker) release(ctx context.Context, held locks.Lock) {
	deadline := time.Now().Add(releaseTimeout)
	for time.Now().Before(deadline) {
		switch err := held.Unlock(ctx); {
		case err == nil, errors.Is(err, w.lock.ErrNotHeld):
			return
		case errors.Is(err, w.lock.ErrReleaseUnconfirmed):
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func (w *worker) awaitGoAhead(ctx context.Context) {
	select {
	case <-w.goAheads:
	case <-ctx.Done():
	}
}

func (w *worker) emit(e event) {
	e.Worker = w.ID
	w.mu.Lock()
	defer w.mu.Unlock()
	_ = w.out.Encode(e) // fails only if the parent has exited
}
