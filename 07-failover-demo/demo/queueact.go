package main

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
)

const (
	greedyWorkers = 8  // each reacquires the lock as soon as it has released it
	queueSamples  = 10 // acquisitions by the occasional worker

	queueHoldTime  = time.Millisecond      // of every worker
	sampleInterval = 50 * time.Millisecond // between the occasional worker's acquisitions
)

// queueResult is the occasional worker's worst case.
type queueResult struct {
	Lock        string        `json:"lock"`
	TurnsWaited int           `json:"overtook"` // acquisitions by others during one wait
	LongestWait time.Duration `json:"longest_ns"`
}

// runQueueAct compares starvation under a polling lock and under the fair lock.
func (d *demo) runQueueAct(ctx context.Context) ([]queueResult, error) {
	if d.embedded {
		d.log.skipped("queue", "redis-server")
		return nil, nil
	}
	d.log.linef("\nAct queue: one worker acquires %d times against %d greedy workers",
		queueSamples, greedyWorkers)
	var all []queueResult
	err := d.withServers(func(scope *redistest.Scope) error {
		rdb := redistest.Start(scope).Client(scope)
		for _, chapter := range []locks.Chapter{locks.Production04, locks.Fair} {
			result, err := measureStarvation(ctx, chapter.Dir, chapter.New(locks.Options{}, rdb))
			if err != nil {
				return err
			}
			all = append(all, result)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	d.log.queueTable(all)
	return all, nil
}

// measureStarvation lets an occasional worker compete with the greedy ones for the lock name.
func measureStarvation(ctx context.Context, name string, locker locks.Locker) (queueResult, error) {
	ctx, cancel := context.WithCancel(ctx)
	var greedy sync.WaitGroup
	defer greedy.Wait()
	defer cancel()

	// A turn is one acquisition. takeTurn returns its sequence number.
	var turns atomic.Int64
	takeTurn := func() (int64, error) {
		held, err := locker.Lock(ctx, name, longTTL)
		if err != nil {
			return 0, err
		}
		turn := turns.Add(1)
		time.Sleep(queueHoldTime)
		return turn, held.Unlock(ctx)
	}
	for range greedyWorkers {
		greedy.Go(func() {
			for {
				if _, err := takeTurn(); err != nil {
					return
				}
			}
		})
	}

	result := queueResult{Lock: name}
	for range queueSamples {
		time.Sleep(sampleInterval)
		turnsBefore := turns.Load()
		start := time.Now()
		turn, err := takeTurn()
		if err != nil {
			return queueResult{}, err
		}
		othersTurns := int(turn-turnsBefore) - 1
		result.TurnsWaited = max(result.TurnsWaited, othersTurns)
		result.LongestWait = max(result.LongestWait, time.Since(start))
	}
	return result, nil
}
