package migrating

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/story"
)

// These tests follow "Check these cases" in docs/migrating.md.

// withEachLock04 calls test, in virtual time, once with each of chapter 04's two locks.
func withEachLock04(t *testing.T, test func(*story.Stage, locks.Chapter)) {
	for _, ch := range []locks.Chapter{locks.Small04, locks.Production04} {
		t.Run(ch.Name(), func(t *testing.T) {
			sim.Run(t, func(w *sim.World) { test(story.NewStage(w, ch), ch) })
		})
	}
}

func TestLoopAroundAWaitMustKeepWaiting(t *testing.T) {
	const workTime = 50 * time.Millisecond
	withEachLock04(t, func(s *story.Stage, _ locks.Chapter) {
		locker := s.Actor("A").Locker
		wait := func() error {
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			defer cancel()
			return locker.Do(ctx, order, story.TTL, func(context.Context) error {
				time.Sleep(workTime)
				return nil
			})
		}
		tryLock := func() error {
			lock, err := locker.TryLock(context.Background(), order, story.TTL)
			if err != nil {
				return err
			}
			time.Sleep(workTime)
			assert.NoError(s, lock.Unlock(context.Background()))
			return nil
		}
		assert.Zero(s, countRefused(wait))
		assert.Equal(s, 15, countRefused(tryLock), "only one caller acquires in each round")
	})
}

// countRefused starts 20 callers at once, and counts those whose five tries all fail.
func countRefused(try func() error) int {
	var refused atomic.Int32
	var callers sync.WaitGroup
	for range 20 {
		callers.Go(func() {
			for range 5 {
				if try() == nil {
					return
				}
				time.Sleep(time.Second)
			}
			refused.Add(1)
		})
	}
	callers.Wait()
	return int(refused.Load())
}

// An ackRule decides whether a queue consumer acknowledges a message, or has it redelivered.
type ackRule func(ch locks.Chapter, err error, finished bool) bool

func ackIfFinished(_ locks.Chapter, _ error, finished bool) bool { return finished }

func ackIfNoError(_ locks.Chapter, err error, _ bool) bool { return err == nil }

func ackEvenIfLost(ch locks.Chapter, err error, _ bool) bool {
	return err == nil || errors.Is(err, ch.ErrLockLost)
}

func TestOnlyTheWorkKnowsWhetherItFinished(t *testing.T) {
	const short, long = time.Second, story.TTL // Only long work lasts until a renewal.
	failRelease := func(node *sim.Node) {
		node.Crash()
		time.AfterFunc(5*time.Second, node.Restart)
	}
	loseKey := func(node *sim.Node) { node.Delete("lock:" + order) }
	tests := []struct {
		name         string
		fault        func(*sim.Node)
		workTime     time.Duration
		ack          ackRule
		wantFinishes int
	}{
		{"failed release, ack if finished", failRelease, short, ackIfFinished, 1},
		{"failed release, ack if no error", failRelease, short, ackIfNoError, 2},
		{"lost key, short work, ack if finished", loseKey, short, ackIfFinished, 1},
		{"lost key, short work, ack if no error", loseKey, short, ackIfNoError, 2},
		{"lost key, long work, ack if finished", loseKey, long, ackIfFinished, 1},
		{"lost key, long work, ack even if lost", loseKey, long, ackEvenIfLost, 0},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withEachLock04(t, func(s *story.Stage, ch locks.Chapter) {
				locker := s.Actor("A").Locker
				time.AfterFunc(short/2, func() { tt.fault(s.Redis) }) // during the first delivery
				finishes := 0
				for delivery := range 3 {
					finished, err := handleMessage(locker, tt.workTime)
					if delivery == 0 {
						assert.Error(s, err, "the fault is reported, even if the work finished")
					}
					if finished {
						finishes++
					}
					if tt.ack(ch, err, finished) {
						break
					}
					time.Sleep(10 * time.Second) // until the next delivery
				}
				assert.Equal(s, tt.wantFinishes, finishes)
			})
		})
	}
}

// handleMessage works under the lock for workTime, unless the work is cancelled first.
func handleMessage(locker locks.Locker, workTime time.Duration) (finished bool, err error) {
	err = locker.Do(context.Background(), order, story.TTL, func(ctx context.Context) error {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(workTime):
			finished = true
			return nil
		}
	})
	return finished, err
}
