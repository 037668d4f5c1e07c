package modelcheck

import (
	"context"
	"sync"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/story"
)

const (
	lockName = "x"
	redisKey = "lock:" + lockName
)

// withLock is the program that every client of an exploration runs: it makes one attempt to acquire
// the lock, calls work with the context for a nested call, and releases the lock.
func withLock(ctx context.Context, w *sim.World, a *story.Actor, work func(context.Context)) {
	deadline := w.Now() + story.TTL
	lock, err := a.Locker.TryLock(ctx, lockName, story.TTL)
	a.Returned(redisKey, err)
	if err != nil {
		return
	}
	w.AtEnd(func() { _ = lock.Unlock(ctx) }) // The schedule may end while the watchdog runs.

	fence := locks.FenceOf(lock)
	enter := sim.Event{Kind: sim.Enter, Key: redisKey, LeaseEnd: deadline, Fence: fence}
	var once sync.Once
	leave := func(reason string) {
		once.Do(func() { a.Record(sim.Event{Kind: sim.Leave, Key: redisKey, Text: reason}) })
	}
	if lease, ok := lock.(interface{ Context() context.Context }); ok {
		enter.LeaseEnd = sim.Forever
		a.Record(enter) // first, because the context may be cancelled already
		context.AfterFunc(lease.Context(), func() { leave(sim.Cancelled) })
	} else {
		a.Record(enter)
	}
	work(locks.Nested(ctx, lock))
	leave("")
	a.Returned(redisKey, lock.Unlock(ctx))
}

// reenterAndWork acquires and releases the lock once more before it works.
func reenterAndWork(w *sim.World, a *story.Actor) {
	withLock(a.Context(), w, a, func(ctx context.Context) {
		// Without a Call, the checker would take the second acquire for a renewal of a lost key.
		a.Record(sim.Event{Kind: sim.Call, Key: redisKey, Text: "TryLock " + story.TTL.String()})
		withLock(ctx, w, a, func(context.Context) {})
		a.Work()
	})
}

// checkAvailable is the liveness check: after every TTL has expired, a new client must succeed.
// Its fencing token, if it has one, must be the highest so far.
func checkAvailable(w *sim.World, a *story.Actor) {
	ctx := context.Background()
	lock, err := a.Locker.TryLock(ctx, lockName, story.TTL)
	if err != nil {
		a.Record(sim.Event{Kind: sim.Return, Key: redisKey, Text: sim.StillBusy, Outcome: sim.Failed})
		return
	}
	w.AtEnd(func() { _ = lock.Unlock(ctx) })
	if fence := locks.FenceOf(lock); fence != 0 {
		a.Record(sim.Event{Kind: sim.Enter, Key: redisKey, Fence: fence})
	}
}
