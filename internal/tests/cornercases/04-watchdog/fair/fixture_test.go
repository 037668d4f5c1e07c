// Package fair_test tests the fair lock's queue and wake-ups under faults, in the simulator. The
// tests on real servers are in internal/tests/realservers/fair.
package fair_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

var ctx = context.Background()

const (
	ttl        = 30 * time.Second
	redisKey   = "lock:order:1"
	queueKey   = "queue:{lock:order:1}"
	entriesKey = "places:{lock:order:1}"
)

// always is a fault count that no retries exhaust.
const always = 1000

func TestMain(m *testing.M) { testenv.Main(m) }

// client is a simulated process that competes for order:1.
type client struct {
	*sim.Client
	world   *sim.World
	locker  *fair.Locker
	timeout time.Duration // how long Lock waits
	ttl     time.Duration
	lock    *fair.Lock // nil until acquired
}

// simulate runs a scenario with four clients and requires mutual exclusion. It returns the
// acquisitions in order, as in "B 5s".
func simulate(t *testing.T, scenario func(w *sim.World, a, b, c, d *client)) []string {
	t.Helper()
	history := timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		newClient := func(name string) *client {
			c := w.AddClient(name, node)
			locker := fair.New(c.Redis(), fair.WithHolder("pod-"+name))
			return &client{Client: c, world: w, locker: locker, timeout: time.Minute, ttl: ttl}
		}
		scenario(w, newClient("A"), newClient("B"), newClient("C"), newClient("D"))
	})
	require.Equal(t, sim.Safe, sim.Check(history).Verdict)

	var order []string
	for _, e := range history.Events {
		if e.Kind == sim.Enter {
			order = append(order, fmt.Sprint(e.Client, " ", e.At))
		}
	}
	return order
}

// lockInOrder makes the clients call Lock in the background at 1ms, 101ms, 201ms and so on.
func lockInOrder(w *sim.World, clients ...*client) {
	for i, c := range clients {
		w.AdvanceTo(time.Duration(i)*100*time.Millisecond + time.Millisecond)
		c.Do(c.acquire)
	}
}

// acquire waits for the lock, which the client then holds until release.
func (c *client) acquire() {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	lock, err := c.locker.Lock(ctx, "order:1", c.ttl)
	if err != nil || lock.Context().Err() != nil {
		return
	}
	c.lock = lock
	c.world.Record(sim.Event{Kind: sim.Enter, Client: c.Name(), Key: redisKey})
	c.world.AtEnd(func() { _ = lock.Unlock(ctx) })
}

func (c *client) release() {
	c.Do(func() {
		c.world.Record(sim.Event{Kind: sim.Leave, Client: c.Name(), Key: redisKey})
		_ = c.lock.Unlock(ctx)
	})
}

// enqueues matches an acquire that has the extra arguments for joining the queue.
func enqueues(args []string) bool {
	const tryLockArgs = 8 // EVAL, script, numkeys, three keys, token and TTL
	return resp.Acquires(args) && len(args) > tryLockArgs
}

// publishWakeup sends a waiter a spurious message with the token from its queue entry, which has
// the form "expiry token ttl". It returns the number of subscribers that received it.
func publishWakeup(rdb redis.UniversalClient, waiterID, entry string) int64 {
	channel, _, _ := strings.Cut(waiterID, ":")
	token := strings.Fields(entry)[1]
	return rdb.Publish(ctx, "wake:"+channel, waiterID+" "+token).Val()
}
