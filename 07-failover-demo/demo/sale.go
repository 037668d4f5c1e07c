package main

import (
	"context"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/redistest"
)

// sale is one lock's run through one act, with its own servers and workers.
type sale struct {
	*demo
	act   act
	lock  lock
	scope *redistest.Scope
	group *redistest.Group // the first node, if the act uses Sentinel
	nodes []node           // the standalone nodes
	pool  *workerPool
}

// saleResult is one row of an act's table.
type saleResult struct {
	Act  string `json:"act"`
	Lock string `json:"lock"`
	saleStats
	Duration     time.Duration `json:"took_ns"`
	Embedded     bool          `json:"embedded,omitempty"`
	Error        string        `json:"error,omitempty"`
	KeptDir      string        `json:"kept,omitempty"`
	AsDocumented bool          `json:"as_documented"`

	events history
}

func (d *demo) runSale(ctx context.Context, a act, l lock) saleResult {
	d.log.beginTask(fmt.Sprintf("act %s, %s", a.id, l.Dir))
	d.metrics.reset(a.id, l.Dir)
	result := saleResult{Act: a.id, Lock: l.Dir, Embedded: d.embedded}

	start := time.Now()
	err := redistest.WithScope(d.keepFiles, func(scope *redistest.Scope) (err error) {
		if d.keepFiles {
			result.KeptDir = scope.Root
		}
		s := &sale{demo: d, act: a, lock: l, scope: scope}
		result.events, err = s.execute(ctx)
		return err
	})
	result.Duration = time.Since(start)
	result.saleStats = result.events.stats()
	if err != nil {
		result.Error = err.Error()
		return result
	}
	result.AsDocumented = a.expects(l, result.saleStats)
	return result
}

func (s *sale) execute(ctx context.Context) (history, error) {
	s.log.status("starting servers")
	config, err := s.startServers(ctx)
	if err != nil {
		return nil, err
	}
	s.log.status("starting workers")
	s.pool = newWorkerPool(s.scope, &s.metrics)
	if err := s.pool.start(ctx, s.workerCount, config, s.act.firstRole); err != nil {
		return nil, err
	}
	if err := s.act.inject(ctx, s); err != nil {
		return nil, err
	}
	s.log.status("selling the remaining stock")
	err = s.pool.awaitSoldOut(ctx)
	return s.pool.history(), err
}

// startServers starts the shop and the lock's nodes, and returns how workers can reach them.
func (s *sale) startServers(ctx context.Context) (workerConfig, error) {
	config := workerConfig{
		Lock:        s.lock.Dir,
		TTL:         s.act.ttl,
		RenewEvery:  s.act.renewEvery,
		ShopAddr:    startNode(s.scope, s.embedded).Addr(),
		SendMetrics: s.metricsAddr != "",
	}
	rdb := redis.NewClient(&redis.Options{Addr: config.ShopAddr})
	defer rdb.Close()
	const lowestToken = 1
	if err := newShop(rdb, s.lock).Write(ctx, initialStock, lowestToken); err != nil {
		return workerConfig{}, fmt.Errorf("stock the shop: %w", err)
	}

	standalone := nodeCount(s.lock)
	if s.act.sentinel {
		s.group = redistest.StartGroup(s.scope)
		config.MasterName = s.group.Options().MasterName
		config.SentinelAddrs = s.group.Options().SentinelAddrs
		standalone--
	}
	for range standalone {
		n := startNode(s.scope, s.embedded)
		s.nodes = append(s.nodes, n)
		config.NodeAddrs = append(config.NodeAddrs, n.Addr())
	}
	return config, nil
}

// holder returns the worker that holds the lock when the fault is injected.
func (s *sale) holder() *workerProcess { return s.pool.workers[firstWorker] }

// startContention lets the first worker acquire the lock, and all others find it busy.
func (s *sale) startContention(ctx context.Context) error {
	s.log.status("the first worker acquires the lock")
	if err := s.holder().sendGoAhead(); err != nil {
		return err
	}
	holding := func(h history) bool { return h.countBy(firstWorker, eventWaiting) > 0 }
	if err := s.pool.await(ctx, "the first worker to acquire", holding); err != nil {
		return err
	}
	if err := sendGoAheadToAll(s.pool.workers[firstWorker+1:]); err != nil {
		return err
	}
	return s.pool.await(ctx, "the other workers to contend", func(h history) bool {
		// On a loaded machine, a short lease can expire before every worker has tried.
		return h.minBusyOfOthers(s.workerCount) > 0 || h.countByOthers(eventAcquired) > 0
	})
}

// letHolderFinish gives the holder its go-ahead once the fault's effect is certain, so that the
// outcome does not depend on timing.
func (s *sale) letHolderFinish(ctx context.Context) error {
	eventsBefore := len(s.pool.history())
	err := s.pool.await(ctx, "the effect of the fault", func(h history) bool {
		if othersHaveSold(h) || h.countBy(firstWorker, eventAborted) > 0 {
			return true
		}
		if h.countByOthers(eventAcquired) > 0 {
			return false // the lock is lost, so wait for those sales
		}
		// The lock has survived. Require two attempts, as one may have begun before the fault.
		sinceFault := h[eventsBefore:]
		return sinceFault.minBusyOfOthers(s.workerCount) >= 2
	})
	if err != nil {
		return err
	}
	return s.holder().sendGoAhead()
}

// othersHaveSold reports whether there are enough sales for a stale write to undo.
func othersHaveSold(h history) bool {
	const enoughSales = 10
	return h.countByOthers(eventSold) >= enoughSales
}
