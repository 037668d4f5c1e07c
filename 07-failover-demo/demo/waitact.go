package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/redistest"
)

const (
	waitRounds = 20 // locks per case

	// A healthy replica gets ample time to acknowledge. A partitioned one never will.
	longWaitTimeout  = 30 * time.Second
	shortWaitTimeout = 100 * time.Millisecond
)

// waitCase is one way of following a lock's SET with WAIT, and its documented outcome.
type waitCase struct {
	ID      string        `json:"way"` // for consumers of -json, so do not reword it
	label   string        // for the table
	timeout time.Duration // of WAIT

	// The expected counts, out of waitRounds. See waitResult.
	wantAcked, wantReplicated int
}

var (
	healthyReplica = waitCase{
		ID:             "same connection; the replica keeps up",
		label:          "healthy replica",
		timeout:        longWaitTimeout,
		wantAcked:      waitRounds,
		wantReplicated: waitRounds,
	}
	partitionedReplica = waitCase{
		ID:             "same connection; the replica is cut off",
		label:          "partitioned replica",
		timeout:        shortWaitTimeout,
		wantAcked:      0,
		wantReplicated: 0,
	}
	wrongConnection = waitCase{
		ID:             "another connection; the replica is cut off",
		label:          "partitioned, WAIT on another connection",
		timeout:        shortWaitTimeout,
		wantAcked:      waitRounds,
		wantReplicated: 0,
	}
	stalePromotion = waitCase{
		ID:             "same connection; the wrong replica takes over",
		label:          "two replicas, the stale one is promoted",
		timeout:        longWaitTimeout,
		wantAcked:      waitRounds,
		wantReplicated: 0,
	}
)

type waitResult struct {
	waitCase
	Acked      int           `json:"confirmed"` // times WAIT reported a replica
	Replicated int           `json:"there"`     // keys on the replica that takes over
	Median     time.Duration `json:"median_ns"`

	keys []string // of the locks that were acquired
}

func (r waitResult) asDocumented() bool {
	return r.Acked == r.wantAcked && r.Replicated == r.wantReplicated
}

// runWaitAct measures whether an acknowledgement from WAIT means that a lock survives a failover.
func (d *demo) runWaitAct(ctx context.Context) ([]waitResult, error) {
	if d.embedded {
		d.log.skipped("wait", "redis-server")
		return nil, nil
	}
	d.log.linef("\nAct wait: does SET followed by WAIT survive a failover?")
	var all []waitResult
	err := d.withServers(func(scope *redistest.Scope) error {
		all = runWaitCases(ctx, scope)
		return nil
	})
	if err != nil {
		return nil, err
	}
	d.log.waitTable(all)
	return all, nil
}

func runWaitCases(ctx context.Context, scope *redistest.Scope) []waitResult {
	primary := redistest.Start(scope)
	link := redistest.NewLink(scope, primary.Addr())
	e := &waitExperiment{
		scope:   scope,
		replica: redistest.Start(scope, link.ReplicaOf()...).Client(scope),
	}
	e.writer = e.connect(ctx, primary.Client(scope))
	sameConnection := slices.Repeat([]*redis.Conn{e.writer}, waitRounds)

	e.awaitReplication(ctx)
	healthy := e.measure(ctx, healthyReplica, sameConnection)

	// On an idle connection, WAIT covers only the writes up to that connection's last command.
	var idleConnections []*redis.Conn
	for range waitRounds {
		idleConnections = append(idleConnections, e.connect(ctx, primary.Client(scope)))
	}
	e.awaitReplication(ctx)
	link.Silence()
	partitioned := e.measure(ctx, partitionedReplica, sameConnection)
	misdirected := e.measure(ctx, wrongConnection, idleConnections)

	// A second replica acknowledges the writes, but the partitioned one is promoted.
	healthyLink := redistest.NewLink(scope, primary.Addr())
	redistest.Start(scope, healthyLink.ReplicaOf()...)
	e.awaitReplication(ctx)
	promoted := e.measure(ctx, stalePromotion, sameConnection)
	primary.Crash()
	e.must(e.replica.Do(ctx, "REPLICAOF", "NO", "ONE").Err())
	promoted.Replicated = e.countOnReplica(ctx, promoted.keys...)

	return []waitResult{healthy, partitioned, misdirected, promoted}
}

// waitExperiment holds the connections that all cases share.
type waitExperiment struct {
	scope   *redistest.Scope
	replica *redis.Client // the one that is promoted
	writer  *redis.Conn   // sends every SET
}

// measure acquires one lock per element of waitOn, and sends its WAIT on that connection.
func (e *waitExperiment) measure(ctx context.Context, c waitCase, waitOn []*redis.Conn) waitResult {
	result := waitResult{waitCase: c}
	var times []time.Duration
	for i, conn := range waitOn {
		key := fmt.Sprintf("lock:%s:%d", c.label, i)
		start := time.Now()
		e.must(e.writer.SetArgs(ctx, key, "token", redis.SetArgs{Mode: "NX", TTL: longTTL}).Err())
		replicas, err := conn.Wait(ctx, 1, c.timeout).Result()
		e.must(err)
		times = append(times, time.Since(start))

		if replicas > 0 {
			result.Acked++
		}
		result.Replicated += e.countOnReplica(ctx, key)
		result.keys = append(result.keys, key)
	}
	slices.Sort(times)
	result.Median = times[len(times)/2]
	return result
}

// awaitReplication waits until some replica acknowledges a new write.
func (e *waitExperiment) awaitReplication(ctx context.Context) {
	deadline := time.Now().Add(stallTimeout)
	for time.Now().Before(deadline) {
		e.must(e.writer.Set(ctx, "ready", "1", 0).Err())
		if e.writer.Wait(ctx, 1, shortWaitTimeout).Val() > 0 {
			return
		}
	}
	e.scope.Fatalf("no replica acknowledged a write within %v", stallTimeout)
}

func (e *waitExperiment) countOnReplica(ctx context.Context, keys ...string) int {
	n, err := e.replica.Exists(ctx, keys...).Result()
	e.must(err)
	return int(n)
}

// connect opens a dedicated connection.
func (e *waitExperiment) connect(ctx context.Context, rdb *redis.Client) *redis.Conn {
	conn := rdb.Conn()
	e.scope.Cleanup(func() { _ = conn.Close() })
	e.must(conn.Ping(ctx).Err())
	return conn
}

// must aborts the act on an error, which the scope then returns.
func (e *waitExperiment) must(err error) {
	if err != nil {
		e.scope.Fatal(err)
	}
}
