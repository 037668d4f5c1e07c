package reentrant_test

import (
	"context"
	"sync"

	reentrant "example.com/redislock/05-reentrant"
	"example.com/redislock/internal/sim"
	"example.com/redislock/internal/story"
)

// search describes what two competing owners do, and which faults the explorer may inject.
type search struct {
	protocol
	extend func(o *owner, token string) bool // if set, renews once between the two releases

	outerFirst  bool // work before reentering, then release the outer lock first
	crashes     int
	lostReplies int
}

func (s search) plan(maxSchedules int) sim.Plan {
	return sim.Plan{
		TTL:          ttl,
		Budget:       sim.Budget{Crashes: s.crashes, LostReplies: s.lostReplies, Renewals: 2},
		MaxSchedules: maxSchedules,
		Setup:        s.setup,
		Final:        s.checkAvailable,
	}
}

func (s search) setup(w *sim.World) []sim.Process {
	w.AddNode("Redis")
	var processes []sim.Process
	for i, name := range []string{"A", "B"} {
		o := newOwner(w, name, i+1)
		processes = append(processes, sim.Process{Client: o.Client, Run: func() { s.run(o) }})
	}
	return processes
}

// checkAvailable records a violation if a new client cannot acquire the lock in the end.
func (s search) checkAvailable(w *sim.World) {
	z := newOwner(w, "Z", 26)
	z.Do(func() {
		if acquired, _ := s.acquire(z, z.token(1)); !acquired {
			z.record(sim.Event{Kind: sim.Return, Outcome: sim.Failed, Text: sim.StillBusy})
		}
	})
}

// run makes the owner acquire twice and release twice.
func (s search) run(o *owner) {
	outer, inner := o.token(1), o.token(2)
	if !s.enter(o, outer) {
		return
	}
	if s.outerFirst {
		o.Work()
	}
	remaining := outer
	if s.enter(o, inner) {
		if s.outerFirst {
			s.leave(o, outer)
			remaining = inner
		} else {
			s.leave(o, inner)
		}
	}
	if s.extend != nil {
		s.renew(o, remaining)
	}
	o.Work()
	s.leave(o, remaining)
}

// enter acquires the lock and records the result for the checker.
func (s search) enter(o *owner, token string) bool {
	deadline := o.world.Now() + ttl
	o.record(sim.Event{Kind: sim.Call, Text: "TryLock " + ttl.String()})
	acquired, err := s.acquire(o, token)
	if err != nil {
		o.record(sim.Event{Kind: sim.Return, Outcome: sim.Unknown, Text: "unknown"})
		return false
	}
	if !acquired {
		o.record(sim.Event{Kind: sim.Return, Outcome: sim.Failed, Text: sim.Busy})
		return false
	}
	o.depth++
	o.record(sim.Event{Kind: sim.Return, Outcome: sim.OK, Text: "done"})
	o.record(sim.Event{Kind: sim.Enter, LeaseEnd: deadline})
	return true
}

func (s search) leave(o *owner, token string) {
	o.depth--
	o.record(sim.Event{Kind: sim.Leave})
	s.release(o, token)
}

// renew extends the lease. The checker sees that as leaving and entering with a later deadline.
func (s search) renew(o *owner, token string) {
	deadline := o.world.Now() + ttl
	if s.extend(o, token) {
		o.record(sim.Event{Kind: sim.Leave})
		o.record(sim.Event{Kind: sim.Enter, LeaseEnd: deadline})
	}
}

func (o *owner) record(e sim.Event) {
	e.Client = o.Name()
	e.Key = redisKey
	o.world.Record(e)
}

// runNestedLock is search.run for the complete lock. The actor leaves the critical section as soon
// as a handle's context is cancelled.
func runNestedLock(w *sim.World, actor *story.Actor) {
	locker := reentrant.New(actor.Redis())
	ownerCtx := reentrant.WithOwner(ctx)
	withLock := func(work func()) {
		actor.Record(sim.Event{Kind: sim.Call, Key: redisKey, Text: "TryLock " + ttl.String()})
		lock, err := locker.TryLock(ownerCtx, "order:1", ttl)
		actor.Returned(redisKey, err)
		if err != nil {
			return
		}
		actor.Record(sim.Event{Kind: sim.Enter, Key: redisKey, LeaseEnd: sim.Forever})
		leave := sync.OnceFunc(func() { actor.Record(sim.Event{Kind: sim.Leave, Key: redisKey}) })
		context.AfterFunc(lock.Context(), leave)
		w.AtEnd(func() { _ = lock.Unlock(ctx) }) // the schedule may stop before the release

		work()
		leave()
		_ = lock.Unlock(ctx)
	}
	withLock(func() {
		withLock(func() {})
		actor.Work()
	})
}
