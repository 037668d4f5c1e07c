package contract

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
)

// RunLoad runs the load cases at full size, in virtual time. [Run] uses a smaller size, and
// leaves out the table of outages, so that a chapter's tests stay quick.
func RunLoad(t *testing.T, ch locks.Chapter) {
	t.Helper()
	if sim.RaceDetector {
		t.Skip("too slow with the race detector; TestContract runs a smaller size")
	}
	cases := slices.Concat(loadCases(fullLoad), deadShardCases(fullLoad.outage), outageLoadCases())
	runInProcess(t, ch, cases)
}

// loadSize sets how much the load cases simulate.
type loadSize struct {
	waiters int
	burst   int // the most polls within 50 ms; a small group needs more room for chance
	minutes int // the duration of the long wait

	outage time.Duration // of a shard
}

var (
	quickLoad = loadSize{waiters: 12, burst: 11, minutes: 1, outage: 5 * time.Second}
	fullLoad  = loadSize{waiters: 50, burst: 25, minutes: 5, outage: 30 * time.Second}
)

// loadCases cover how many commands waiters send to Redis.
func loadCases(size loadSize) []testCase {
	return []testCase{
		{
			name: "A9_no_thundering_herd",
			description: "Many waiters each poll about thirty times in ten seconds, and jitter " +
				"keeps them from polling together.",
			only: virtualTime,
			run: func(t *fixture) {
				lock := t.newClient("A").mustAcquire(key)
				var wg sync.WaitGroup
				for i := range size.waiters {
					waiter := t.newClient(fmt.Sprint("W", i))
					wg.Go(func() { waiter.mustLockAndUnlock(ctx) })
				}

				t.advanceTo(10 * time.Second)
				times := t.world.History().CommandTimes()
				assert.LessOrEqual(t, len(times), size.waiters*50)
				assert.GreaterOrEqual(t, len(times), size.waiters*20)
				for i := range len(times) - size.burst {
					if times[i] >= 5*time.Second { // the waiters start together
						spread := times[i+size.burst] - times[i]
						assert.GreaterOrEqual(t, spread, 50*time.Millisecond,
							"burst at %v", times[i])
					}
				}

				assert.NoError(t, lock.Unlock(ctx))
				wg.Wait()
				assert.LessOrEqual(t, t.now(), 15*time.Second, "the handoffs are too slow")
			},
		},
		{
			name:        "A9_backoff_stays_at_its_maximum",
			description: "During a long wait, the backoff stays at its maximum.",
			only:        virtualTime,
			run: func(t *fixture) {
				a := t.newClient("A")
				t.setForeignKey(redisKey, noTTL)
				_, err := a.Lock(t.timeout(time.Duration(size.minutes)*time.Minute), key, ttl)
				assertErrorIsOnly(t, err, t.ErrNotAcquired, context.DeadlineExceeded)

				// Jitter puts each delay between half the maximum and the maximum.
				const rampUp = 20 // allows for the shorter delays at the start
				fewest := size.minutes * int(time.Minute/maxBackoff)
				assert.GreaterOrEqual(t, len(a.Requests()), fewest)
				assert.LessOrEqual(t, len(a.Requests()), 2*fewest+rampUp)
			},
		},
	}
}
