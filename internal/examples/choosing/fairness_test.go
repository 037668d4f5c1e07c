package choosing

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// C arrives just after A releases and acquires at once, while B is still backing off.
func TestNewcomerOvertakes(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		var order []string
		holdUntil := func(name string, until time.Duration) {
			client := w.AddClient(name, node)
			client.Do(func() {
				err := watchdog.New(client.Redis()).Do(ctx, key, ttl, func(context.Context) error {
					order = append(order, name)
					time.Sleep(until - w.Now())
					return nil
				})
				assert.NoError(t, err)
			})
		}

		holdUntil("A", time.Minute)
		w.AdvanceTo(time.Second / 2)
		holdUntil("B", 3*time.Minute)
		w.AdvanceTo(time.Minute + time.Microsecond)
		holdUntil("C", 2*time.Minute)
		w.AdvanceTo(4 * time.Minute)
		assert.Equal(t, []string{"A", "C", "B"}, order)
	})
}
