package modelcheck

import (
	"context"
	"sync"

	"example.com/redislock/internal/sim"
	"example.com/redislock/internal/story"
)

const (
	lockName = "x"
	redisKey = "lock:" + lockName
)

// acquireWorkRelease is the program that every client of an exploration runs.
func acquireWorkRelease(w *sim.World, a *story.Actor) {
	ctx := context.Background()
	deadline := w.Now() + story.TTL
	lock, err := a.Locker.TryLock(ctx, lockName, story.TTL)
	a.Returned(redisKey, err)
	if err != nil {
		return
	}
	w.AtEnd(func() { _ = lock.Unlock(ctx) }) // The schedule may end while the watchdog runs.

	var once sync.Once
	leave := func(reason string) {
		once.Do(func() { a.Record(sim.Event{Kind: sim.Leave, Key: redisKey, Text: reason}) })
	}
	if lease, ok := lock.(interface{ Context() context.Context }); ok {
		// Record Enter first, because the context may be cancelled already.
		a.Record(sim.Event{Kind: sim.Enter, Key: redisKey, LeaseEnd: sim.Forever})
		context.AfterFunc(lease.Context(), func() { leave(sim.Cancelled) })
	} else {
		a.Record(sim.Event{Kind: sim.Enter, Key: redisKey, LeaseEnd: deadline})
	}
	a.Work()
	leave("")
	a.Returned(redisKey, lock.Unlock(ctx))
}

// checkAvailable is the liveness check: after every TTL has expired, a new client must succeed.
func checkAvailable(w *sim.World, a *story.Actor) {
	ctx := context.Background()
	lock, err := a.Locker.TryLock(ctx, lockName, story.TTL)
	if err != nil {
		a.Record(sim.Event{Kind: sim.Return, Key: redisKey, Text: sim.StillBusy, Outcome: sim.Failed})
		return
	}
	w.AtEnd(func() { _ = lock.Unlock(ctx) })
}
