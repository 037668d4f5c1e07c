package lifting

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	lock "example.com/redislock/04-watchdog"
	"example.com/redislock/internal/harness/sim"
)

// Redis executes the acquire when it resumes. Only a resend, after the ReadTimeout of 5 s, lets the
// caller learn that the key is its own.
func TestAcquireThatGivesUpInAStallLeavesItsKey(t *testing.T) {
	tests := []struct {
		name            string
		deadline, stall time.Duration
		leavesKey       bool
	}{
		{"the stall ends before the ReadTimeout", 2 * time.Second, 4 * time.Second, false},
		{"the deadline prevents the resend", 2 * time.Second, 8 * time.Second, true},
		{"the deadline allows the resend", 10 * time.Second, 8 * time.Second, false},
		{"the resend's new connection times out", time.Hour, 12 * time.Second, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			simulate(t, func(w *sim.World, node *sim.Node, rdb *redis.Client) {
				ctx, cancel := context.WithTimeout(context.Background(), tt.deadline)
				defer cancel()
				require.NoError(w, rdb.Ping(ctx).Err()) // opens the connection
				node.Hang()
				time.AfterFunc(tt.stall, node.Resume)

				lease, err := lock.WaitForLock(ctx, rdb, "order:1", 30*time.Second)
				if err == nil {
					require.NoError(w, lease.Unlock(ctx))
				}
				w.AdvanceTo(tt.stall + time.Second)
				assert.Equal(w, tt.leavesKey, err != nil, "error: %v", err)
				assert.Equal(w, tt.leavesKey, node.Value("lock:order:1") != "")
			})
		})
	}
}
