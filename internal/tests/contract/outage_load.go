package contract

import (
	"context"
	"fmt"
	"io"
	"math"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
)

// An outage is one kind of failure, and the most that a call may cost while it lasts.
//
// The limits are means over meteredCalls calls that start within a second on one Locker, and
// include the retries in the background. Each is about a tenth above what the locks send, so that
// a change that sends more fails, and jitter does not.
type outage struct {
	name  string
	start func(t *fixture, m *meter)

	// The commands that the lock passes to go-redis. Lock has a deadline of ten seconds, and
	// renewals are those of one lock until it is lost.
	tryLock, lock    byLock
	unlock, renewals int

	conns int // the connections that go-redis opens, or tries to
}

// byLock holds a limit for each kind of lock. Locks 04 and 05 use watchdog; 06 and 07 use quorum.
type byLock struct{ lock03, watchdog, fair, quorum int }

// onePerCommand is the value of outage.conns if each failure closes its connection.
const onePerCommand = -1

const meteredCalls = 20

var outages = []outage{
	{
		name:    "proxy_error",
		start:   func(t *fixture, _ *meter) { t.server.FailCommands(replyNoUpstream) },
		tryLock: byLock{lock03: 9, watchdog: 9, fair: 9, quorum: 9},
		lock:    byLock{lock03: 43, watchdog: 44, fair: 66, quorum: 85},
		unlock:  19, renewals: 21, conns: 1,
	},
	{
		name:    "connections_closed_at_once",
		start:   func(_ *fixture, m *meter) { m.closeConnsAtOnce() },
		tryLock: byLock{lock03: 17, watchdog: 14, fair: 14, quorum: 14},
		lock:    byLock{lock03: 38, watchdog: 67, fair: 79, quorum: 67},
		unlock:  12, renewals: 27, conns: onePerCommand,
	},
	{
		name:    "connections_closed_at_each_command",
		start:   func(_ *fixture, m *meter) { m.LoseRequest(resp.Any, math.MaxInt) },
		tryLock: byLock{lock03: 78, watchdog: 66, fair: 66, quorum: 37},
		lock:    byLock{lock03: 168, watchdog: 176, fair: 260, quorum: 340},
		unlock:  73, renewals: 80, conns: onePerCommand,
	},
	{
		name:    "connections_refused",
		start:   func(_ *fixture, m *meter) { m.Partition() },
		tryLock: byLock{lock03: 13, watchdog: 11, fair: 11, quorum: 5},
		lock:    byLock{lock03: 26, watchdog: 23, fair: 30, quorum: 23},
		unlock:  17, renewals: 21, conns: 15,
	},
	{
		name:    "loading",
		start:   func(t *fixture, _ *meter) { t.server.FailCommands(replyLoading) },
		tryLock: byLock{lock03: 12, watchdog: 9, fair: 9, quorum: 1},
		lock:    byLock{lock03: 25, watchdog: 21, fair: 21, quorum: 22},
		unlock:  19, renewals: 21, conns: 1,
	},
	{
		name:    "readonly",
		start:   func(t *fixture, _ *meter) { t.server.FailCommands(replyReadOnly) },
		tryLock: byLock{lock03: 12, watchdog: 9, fair: 9, quorum: 1},
		lock:    byLock{lock03: 25, watchdog: 21, fair: 21, quorum: 22},
		unlock:  19, renewals: 21, conns: onePerCommand,
	},
	{
		name:    "silence",
		start:   func(t *fixture, _ *meter) { t.server.Hang() },
		tryLock: byLock{lock03: 3, watchdog: 3, fair: 3, quorum: 3},
		lock:    byLock{lock03: 3, watchdog: 19, fair: 21, quorum: 19},
		unlock:  2, renewals: 10, conns: 5,
	},
}

func (b byLock) of(ch locks.Chapter) int {
	switch {
	case usesQuorum(ch):
		return b.quorum
	case usesQueue(ch):
		return b.fair
	case ch.Number() >= "04":
		return b.watchdog
	default:
		return b.lock03
	}
}

// outageLoadCases returns a case for each of the outages.
func outageLoadCases() []testCase {
	var cases []testCase
	for _, o := range outages {
		cases = append(cases, testCase{
			name:        "C13_load_is_bounded_with_" + o.name,
			description: "Calls that fail cost a bounded number of commands and connections.",
			only:        virtualTime,
			run:         o.run,
		})
	}
	return cases
}

// run makes each kind of call from a client of its own, and checks what they have cost.
func (o outage) run(t *fixture) {
	trier, waiter := t.newMeter("TryLock"), t.newMeter("Lock")
	releaser, holder := t.newMeter("Unlock"), t.newMeter("renewals")
	var toRelease []*handle
	for i := range meteredCalls {
		toRelease = append(toRelease, releaser.mustAcquire(fmt.Sprint("released:", i)))
		t.expect(holder.mustAcquire(fmt.Sprint("held:", i)).redisKey, anyValue)
	}
	for _, m := range []*meter{trier, waiter, releaser, holder} {
		m.reset()
		o.start(t, m)
	}

	callAtRate(meteredCalls, time.Second, func(i int) {
		var wg sync.WaitGroup
		wg.Go(func() {
			_, err := trier.TryLock(ctx, key, ttl)
			assert.Error(t, err)
		})
		wg.Go(func() {
			_, err := waiter.Lock(t.timeout(10*time.Second), key, ttl)
			assert.Error(t, err)
		})
		assert.Error(t, toRelease[i].Unlock(ctx))
		wg.Wait()
	})
	t.advance(time.Minute)

	trier.assertCost(o.tryLock.of(t.Chapter), o.conns)
	waiter.assertCost(o.lock.of(t.Chapter), o.conns)
	releaser.assertCost(o.unlock, o.conns)
	holder.assertCost(o.renewals, o.conns)
}

// A meter is a client that counts its commands and connections.
type meter struct {
	*client
	name            string
	commands, conns atomic.Int32
	closesConns     atomic.Bool
}

func (t *fixture) newMeter(name string) *meter {
	m := &meter{name: name}
	m.client = t.newClient(name, poolSize(20), m.countConns)
	m.beforeCommand(func(context.Context) { m.commands.Add(1) })
	return m
}

// countConns is a redisOption.
func (m *meter) countConns(o *redis.Options) {
	dial := o.Dialer
	o.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
		m.conns.Add(1)
		conn, err := dial(ctx, network, addr)
		if err == nil && m.closesConns.Load() {
			return closedConn{conn}, nil
		}
		return conn, err
	}
}

func (m *meter) reset() {
	m.commands.Store(0)
	m.conns.Store(0)
}

// closeConnsAtOnce breaks the open connections. New ones are accepted and then closed, as by a
// load balancer that has no server.
func (m *meter) closeConnsAtOnce() {
	m.closesConns.Store(true)
	m.Partition()
	m.Heal()
}

func (m *meter) assertCost(commands, conns int) {
	if conns == onePerCommand {
		conns = commands
	}
	perCall := func(total *atomic.Int32) float64 { return float64(total.Load()) / meteredCalls }
	assert.LessOrEqual(m.t, perCall(&m.commands), float64(commands), "%s: commands", m.name)
	assert.LessOrEqual(m.t, perCall(&m.conns), float64(conns), "%s: connections", m.name)
}

// A closedConn is a connection that the other side has closed, which only a Read notices.
type closedConn struct{ net.Conn }

func (closedConn) Write(b []byte) (int, error) { return len(b), nil }
func (closedConn) Read([]byte) (int, error)    { return 0, io.EOF }
