package fair_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/harness/sim"
)

// A message is only a hint. Even one that repeats the waiter's queue entry grants nothing.
func TestMessageDoesNotGrantTheLock(t *testing.T) {
	simulate(t, func(w *sim.World, a, b, c, _ *client) {
		b.locker = fair.New(b.Redis())
		lockInOrder(w, a, b)
		w.AdvanceTo(time.Second)
		entries := c.Redis().HGetAll(ctx, entriesKey).Val()
		require.Len(w, entries, 1)
		for id, entry := range entries {
			require.EqualValues(w, 1, publishWakeup(c.Redis(), id, entry))
		}
		w.AdvanceTo(1100 * time.Millisecond)
		require.Nil(w, b.lock)
	})
}

func TestWokenWaiterGetsFullTTLAndMaxHold(t *testing.T) {
	simulate(t, func(w *sim.World, a, b, _, _ *client) {
		b.locker = fair.New(b.Redis(), fair.WithMaxHold(ttl))
		lockInOrder(w, a, b)
		w.AdvanceTo(5 * time.Second)
		a.release()
		require.Equal(w, ttl, w.Nodes()[0].TTL(redisKey))
		w.AdvanceTo(5*time.Second + ttl - 303*time.Millisecond) // just before the safety margin
		require.NoError(w, b.lock.Context().Err())
	})
}

// The cleanup has finished when Lock returns, and hooks see the caller's context values in it.
func TestCancelledWaiterLeavesBeforeLockReturns(t *testing.T) {
	type tenantKey struct{}
	simulate(t, func(w *sim.World, a, b, _, _ *client) {
		var tenant atomic.Value
		b.Redis().AddHook(sim.Delay(10 * time.Millisecond))
		b.Redis().AddHook(sim.HookFunc(
			func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
				if strings.Contains(cmd.String(), "-- release") {
					tenant.Store(fmt.Sprint(ctx.Value(tenantKey{})))
				}
				return next(ctx, cmd)
			}))
		lockInOrder(w, a)

		tenantCtx := context.WithValue(ctx, tenantKey{}, "acme")
		waitCtx, cancel := context.WithCancel(tenantCtx)
		time.AfterFunc(time.Second, cancel)
		_, err := b.locker.Lock(waitCtx, "order:1", ttl)

		require.ErrorIs(w, err, fair.ErrNotAcquired)
		assert.Zero(w, a.Redis().ZCard(ctx, queueKey).Val())
		assert.Equal(w, "acme", tenant.Load())
		w.AdvanceTo(2 * time.Second)
	})
}

// Whatever happens to B's first subscription, B keeps its position and is woken without delay.
func TestSubscriptionRecovers(t *testing.T) {
	faults := map[string]func(conn net.Conn, p []byte) (int, error){
		"error":    func(net.Conn, []byte) (int, error) { return 0, io.ErrClosedPipe },
		"no reply": func(_ net.Conn, p []byte) (int, error) { return len(p), nil },
		"panic":    func(net.Conn, []byte) (int, error) { panic("faulty hook") },
		"half-open": func(conn net.Conn, p []byte) (int, error) {
			if bytes.Contains(p, []byte("ping")) {
				return len(p), nil
			}
			return conn.Write(p)
		},
	}
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			subs := &subscriptions{firstWrite: fault}
			order := simulate(t, func(w *sim.World, a, b, c, _ *client) {
				b.locker = fair.New(b.Connect(w.Nodes()[0], subs.intercept))
				lockInOrder(w, a, b, c)
				w.AdvanceTo(8 * time.Second)
				a.release()
				w.AdvanceTo(9 * time.Second)
			})
			assert.Equal(t, []string{"A 1ms", "B 8s"}, order)
			assert.Greater(t, subs.count.Load(), int32(1))
		})
	}
}

// A former primary answers pings but may deliver no messages. A missed wake-up gives that away.
func TestMissedWakeupRenewsSubscription(t *testing.T) {
	subs := &subscriptions{firstWrite: net.Conn.Write}
	simulate(t, func(w *sim.World, a, b, c, _ *client) {
		b.locker = fair.New(b.Connect(w.Nodes()[0], subs.intercept))
		c.locker = b.locker
		lockInOrder(w, a, b, c)
		w.AdvanceTo(10 * time.Second)
		require.EqualValues(w, 1, subs.count.Load(), "a healthy subscription is kept")

		b.LoseMessages(1)
		a.release()
		w.AdvanceTo(15 * time.Second)
		require.EqualValues(w, 2, subs.count.Load())
	})
}

// subscriptions counts a client's subscriptions, and passes the writes on the first one's
// connection to firstWrite.
type subscriptions struct {
	count      atomic.Int32
	firstWrite func(net.Conn, []byte) (int, error)
}

func (s *subscriptions) intercept(opts *redis.Options) {
	sim.WrapConns(opts, func(conn net.Conn) net.Conn {
		return &interceptedConn{Conn: conn, subs: s}
	})
}

type interceptedConn struct {
	net.Conn
	subs  *subscriptions
	first bool
}

func (c *interceptedConn) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte("\r\nsubscribe\r\n")) {
		c.first = c.subs.count.Add(1) == 1
	}
	if c.first {
		return c.subs.firstWrite(c.Conn, p)
	}
	return c.Conn.Write(p)
}
