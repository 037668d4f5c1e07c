package watchdog_test

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/docs/production"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// A cluster promotes a replica that has the key. A dead primary cannot redirect the client, and by
// default go-redis reloads the topology only once a minute, too late for a 30-second lease.
func TestClusterFailoverNeedsFrequentSlotReloads(t *testing.T) {
	for name, tt := range map[string]struct {
		configure func(*redis.ClusterOptions)
		wantLost  bool
	}{
		"default reload":     {configure: func(*redis.ClusterOptions) {}, wantLost: true},
		"recommended reload": {configure: production.ConfigureCluster},
	} {
		t.Run(name, func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				old, promoted := w.AddNode("old"), w.AddNode("promoted")
				// These addresses only label the simulated nodes and are never dialled.
				nodes := map[string]*sim.Node{"10.0.0.1:6379": old, "10.0.0.2:6379": promoted}
				a := w.AddClient("A", old)
				opts := &redis.ClusterOptions{
					ClusterSlots: func(context.Context) ([]redis.ClusterSlot, error) {
						primary := "10.0.0.1:6379"
						if w.Now() >= 15*time.Second {
							primary = "10.0.0.2:6379"
						}
						owners := []redis.ClusterNode{{Addr: primary}}
						return []redis.ClusterSlot{{Start: 0, End: 16383, Nodes: owners}}, nil
					},
					NewClient: func(o *redis.Options) *redis.Client {
						return a.Connect(nodes[o.Addr]).(*redis.Client)
					},
				}
				tt.configure(opts)
				rdb := redis.NewClusterClient(opts)
				defer func() { require.NoError(w, rdb.Close()) }()
				lock, err := watchdog.New(rdb).TryLock(ctx, "order:1", 30*time.Second)
				require.NoError(w, err)
				w.AdvanceTo(12 * time.Second)
				promoted.Set(redisKey, old.Value(redisKey), old.TTL(redisKey))
				old.Crash()
				w.AdvanceTo(5 * time.Minute)
				require.Equal(w, tt.wantLost, lock.Context().Err() != nil)
				require.Equal(w, tt.wantLost, lock.Unlock(ctx) != nil)
			})
		})
	}
}
