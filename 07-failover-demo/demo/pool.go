package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"time"

	"example.com/redislock/internal/harness/redistest"
)

// stallTimeout bounds every wait for progress. It is reached only if something is broken.
const stallTimeout = time.Minute

// workerPool starts the worker processes and collects their events.
type workerPool struct {
	scope   *redistest.Scope
	metrics *metricsStore
	workers []*workerProcess
	changed chan struct{} // wakes await after an event

	mu     sync.Mutex
	events history
}

func newWorkerPool(scope *redistest.Scope, metrics *metricsStore) *workerPool {
	return &workerPool{scope: scope, metrics: metrics, changed: make(chan struct{}, 1)}
}

// start launches n workers and waits until all are ready. On a loaded machine that can take longer
// than a lease, so no worker begins to sell until it gets a go-ahead.
func (p *workerPool) start(ctx context.Context, n int, config workerConfig, firstRole role) error {
	for id := range n {
		config.ID = id
		config.Role = sellNormally
		if id == firstWorker {
			config.Role = firstRole
		}
		if err := p.launch(config); err != nil {
			return err
		}
	}
	allReady := func(h history) bool { return h.count(eventReady) == n }
	return p.await(ctx, "the workers to start", allReady)
}

// launch runs this executable again, as a worker.
func (p *workerPool) launch(config workerConfig) error {
	encoded, err := json.Marshal(config)
	if err != nil {
		return err
	}
	executable, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.Command(executable)
	cmd.Env = append(os.Environ(), workerEnv+"="+string(encoded))
	cmd.Stdout = &lineWriter{handle: p.handleLine}
	cmd.Stderr = os.Stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	process, err := redistest.Run(p.scope, cmd)
	if err != nil {
		return err
	}
	p.workers = append(p.workers, &workerProcess{Process: process, stdin: stdin})
	return nil
}

// handleLine records one line of a worker's stdout.
func (p *workerPool) handleLine(line []byte) {
	var e event
	if err := json.Unmarshal(line, &e); err != nil {
		p.scope.Errorf("unexpected output from a worker: %q", line)
		return
	}
	if e.Kind == eventMetrics {
		p.metrics.update(e.Worker, e.Metrics)
		return
	}
	p.mu.Lock()
	p.events = append(p.events, e)
	p.mu.Unlock()
	select {
	case p.changed <- struct{}{}:
	default:
	}
}

// history returns the events so far.
func (p *workerPool) history() history {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clip(p.events)
}

// await blocks until the history satisfies done.
func (p *workerPool) await(ctx context.Context, what string, done func(history) bool) error {
	timeout := time.After(stallTimeout)
	for !done(p.history()) {
		select {
		case <-p.changed:
		case <-ctx.Done():
			return ctx.Err()
		case <-timeout:
			return fmt.Errorf("timed out waiting for %s", what)
		}
	}
	return nil
}

// awaitSoldOut blocks until every worker has found the stock sold out and has exited.
func (p *workerPool) awaitSoldOut(ctx context.Context) error {
	for id, w := range p.workers {
		if err := p.awaitExit(ctx, w); err != nil {
			return err
		}
		if p.history().countBy(id, eventSoldOut) == 0 {
			return fmt.Errorf("worker %d exited before the sale ended", id)
		}
	}
	return nil
}

// awaitExit waits for as long as the sale makes progress.
func (p *workerPool) awaitExit(ctx context.Context, w *workerProcess) error {
	for {
		acquisitions := p.history().count(eventAcquired)
		select {
		case <-w.Exited():
			return nil
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(stallTimeout):
		}
		if p.history().count(eventAcquired) == acquisitions {
			return fmt.Errorf("the sale stalled: no worker acquired the lock for %v", stallTimeout)
		}
	}
}

// workerProcess is the parent's handle on a worker.
type workerProcess struct {
	*redistest.Process
	stdin io.Writer
}

// sendGoAhead tells the worker to start selling, or to continue if it is waiting.
func (w *workerProcess) sendGoAhead() error {
	_, err := io.WriteString(w.stdin, "go\n")
	if errors.Is(err, os.ErrClosed) || errors.Is(err, syscall.EPIPE) {
		return nil // a worker that lost its lease stops waiting, and may have finished by now
	}
	return err
}

func sendGoAheadToAll(workers []*workerProcess) error {
	for _, w := range workers {
		if err := w.sendGoAhead(); err != nil {
			return err
		}
	}
	return nil
}
