// Package fair is chapter 4's lock with a queue: whoever waits longest gets the lock next, and a message wakes it.
//
// With the locks of chapters 1 to 7 each waiter asks from time to time whether the lock is free. A newcomer that asks at the right
// moment gets it, and somebody who has waited for a minute is still in the middle of a pause. Here everybody who finds the lock
// taken gets a place in a queue, which Redis keeps beside the lock. Whoever leaves gives the lock to the first in the queue, and a
// message says so.
//
// A waiter may die, and must not block the others. So its place is a lease, like the lock: it lasts for three seconds, and each
// request of the waiter renews it. When its turn comes, the key gets what is left of that time. So the waiter knows until when it has
// the lock, however late the message is. If the message gets lost, the waiter asks a moment later, and finds its own key. And if a
// message is about an earlier request, it counts for nothing.
//
// Guaranteed, on one Redis that keeps its data, with the default options:
//   - All that chapter 4 guarantees, also beside the locks of chapters 2 to 5 on the same key: see TestBesideChapter4. Those don't
//     queue, and may overtake.
//   - Waiters get the lock in the order in which they took their places: see TestInOrder, TestNobodyOvertakes and TestWalks.
//   - A waiter that gives up, or whose process dies, is out of the way at once: see TestGivesUp and TestKilledInTheQueue.
//     Those that freeze, or lose their network, hold up the others for three and a half seconds at most, all together: see
//     TestFrozenWaiters.
//   - When a holder dies, the first waiter gets the lock as its TTL ends: see TestDeadHolder.
//   - A message that is lost costs half a second at most, and one that is late, or comes twice, nothing: see TestLostMessage and
//     TestLateMessage.
//   - However many wait, one more connection serves them all: see TestOneSubscription.
//
// Not guaranteed:
//   - What chapter 4 does not guarantee.
//   - The full ttl at once: who has waited has three seconds at most until the first renewal, which comes within a second.
//   - A waiter that can't be reached when its turn comes, because its connection is broken, is last again.
//   - A Redis that loses its data loses the order, too. The waiters take new places when they ask next: see TestFlush.
//   - In a cluster, or behind a proxy of your own, nobody knows whether a waiter is dead. Then it counts as frozen.
package fair

import (
	"context"
	mathrand "math/rand/v2"
	"time"

	"github.com/redis/go-redis/v9"
)

// place is where one call of Lock stands in the queue. It begins without a name, and gets one when a message can reach it.
//
// It is a lease, like the lock: it lasts from the last request that Redis has answered, and turns into the lock's lease.
type place struct {
	rdb     redis.UniversalClient
	name    string
	news    <-chan string // brings the token to which somebody has given the lock
	ear     *ear          // hears the news
	longest time.Duration // the longest pause between two requests
	ttl     time.Duration // the lock's
	last    ticket        // the last request that was sent
	ours    ticket        // the last one that Redis has answered with "wait"
	given   bool          // a message has given the lock to ours
	moves   bool          // a cluster is moving the queue, so we wait without a place
}

// ticket is a request for the lock, and the lease that it may become.
type ticket struct {
	*request
	*lease
}

// asksForEachPlace is how often a waiter asks at least while its place lasts. So a request that gets lost costs it nothing.
const asksForEachPlace = 6

// lasts is how long a place lasts after a request.
func (p *place) lasts() time.Duration { return min(p.longest, time.Hour*24*365) * asksForEachPlace }

// newPlace has a name at once if this process listens already.
func (l *Locker) newPlace(ttl time.Duration) *place {
	p := &place{rdb: l.rdb, longest: l.maxWait, ttl: ttl.Truncate(time.Millisecond)}
	p.join(listening(l.rdb))
	return p
}

func (p *place) join(e *ear) {
	if e != nil {
		p.ear = e
		p.name, p.news = e.join()
	}
}

// request asks for the lock, and takes the place or renews it. TryLock has no place: it does not wait, and does not overtake.
func (p *place) request(l *lease, ttl time.Duration) *request {
	if p != nil && p.moves {
		return newRequest(l.rdb, tryScript, l.key, l.token, ttl.Milliseconds())
	}
	if p == nil || p.name == "" {
		return withQueue(newRequest(l.rdb, tryScript, l.key, l.token, ttl.Milliseconds()), l.key)
	}
	args := []any{ttl.Milliseconds(), p.name, p.lasts().Milliseconds() + 1}
	if p.ours.lease != nil {
		args = append(args, p.ours.token)
	}
	p.last = ticket{withQueue(newRequest(l.rdb, acquireScript, l.key, l.token, args...), l.key), l}
	return p.last.request
}

// wait pauses until somebody gives us the lock, or until it is time to renew the place. Only the first in the queue is told how long
// the holder's key has left, and asks at its end.
func (p *place) wait(ctx context.Context, left time.Duration) error {
	if p.ear == nil { // first open an ear, and then take a place
		e, err := listen(ctx, p.rdb)
		if err == nil {
			p.join(e)
		}
		return err
	}
	p.ours, p.given = p.last, false
	pause := p.longest/2 + mathrand.N(p.longest/2+1)
	if left > 0 {
		pause = min(pause, left)
	}
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case token := <-p.news:
		// It may be late, and about an earlier request. And if a copy of this one got no answer, it is being taken back.
		p.given = token == p.ours.token && !p.ours.mayHaveRun
	case <-timer.C:
	case <-ctx.Done():
	}
	return ended(ctx) // also if both have come
}

// begin makes a Lock of the request that was answered with "wait", and later by a message. The key has got what was left of the place,
// or its ttl if that is less, and gets its full ttl with the first renewal.
func (p *place) begin(ctx context.Context, locker *Locker) *Lock {
	if !p.given {
		return nil
	}
	l, until := p.ours.lease, validity{start: p.ours.started, ttl: min(p.lasts(), p.ttl)}.until()
	if !inFuture(until) {
		return nil
	}
	lock := &Lock{locker: locker, key: l.key, token: l.token, lease: l}
	lock.extensions, lock.kept, lock.turn = make(chan extension), make(chan struct{}), make(chan struct{}, 1)
	l.valid.Store(&validity{start: p.ours.started, ttl: p.ttl})
	lock.hold(ctx)
	l.valid.Store(&validity{start: until.Add(margin(p.ttl) - p.ttl), ttl: p.ttl})
	if lock.keeper.Stop() {
		lock.keeper.Reset(time.Until(lock.nextRenewal()))
	}
	return lock
}

// end is for a waiter that has the lock, or gives up. In that case the others need not wait until its place ends.
func (p *place) end(l *Locker, key string, lock *Lock) {
	if p.ear != nil {
		p.ear.leave(p.name)
	}
	if lock != nil || p.last.request == nil {
		return
	}
	before := "" // our last request may not have reached Redis, and then the lock may go to the one before
	if p.ours.lease != nil {
		before = p.ours.token
	}
	inBackground(func() error {
		<-p.last.last.finished // so that no request of ours takes the place again
		ctx, cancel := within(context.Background(), unlockTime)
		defer cancel()
		answer, err := newRelease(l.rdb, key, p.last.token, p.name, before).ask(ctx, l.pauses())
		passOn(l.rdb, answer)
		return err
	})
}
