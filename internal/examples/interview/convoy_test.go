package interview

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

// Fifty clients arrive together and each needs the lock for 2 ms. The 100 ms of work takes much
// longer, because the lock sits idle while every waiter is backing off.
func TestConvoy(t *testing.T) {
	const workers, work = 50, 2 * time.Millisecond
	var total time.Duration
	timeline.Run(t, func(w *sim.World) {
		n := w.AddNode("Redis")
		start := time.Now()
		done := make(chan time.Duration, workers)
		for i := range workers {
			c := w.AddClient(fmt.Sprintf("W%d", i+1), n)
			c.Enqueue(func() {
				locker := watchdog.New(c.Redis())
				err := locker.Do(context.Background(), "item:7", ttl, func(context.Context) error {
					time.Sleep(work) // virtual
					return nil
				})
				assert.NoError(t, err)
				done <- time.Since(start)
			})
		}
		w.AdvanceTo(time.Minute)
		for range workers {
			total = max(total, <-done)
		}
	})
	fmt.Fprintf(t.Output(), "%v of work took %v\n", workers*work, total.Round(10*time.Millisecond))
	require.Greater(t, total, 2*workers*work)
}

func TestMain(m *testing.M) { testenv.Main(m) }
