package reentrant_test

import "example.com/redislock/internal/harness/sim"

// workload is the program that two competing owners run while sim.Explore tries every order of
// their commands. Each owner records when it believes that it holds the lock, and sim.CheckLeases
// looks for overlaps in that history.
type workload struct {
	protocol protocol                          // the acquire and release commands under test
	extend   func(o *owner, token string) bool // if set, renews once between the two releases

	outerFirst bool // work before reentering, then release the outer lock first

	// The faults that one schedule may contain.
	crashes     int
	lostReplies int
}

func (wl workload) plan(maxSchedules int) sim.Plan {
	return sim.Plan{
		TTL: ttl,
		Budget: sim.Budget{
			Crashes:     wl.crashes,
			LostReplies: wl.lostReplies,
			Renewals:    2, // one for each owner
		},
		MaxSchedules: maxSchedules,
		Setup:        wl.setup,
		Final:        wl.checkAvailable,
	}
}

func (wl workload) setup(w *sim.World) []sim.Process {
	w.AddNode("Redis")
	var processes []sim.Process
	for _, name := range []string{"A", "B"} {
		o := newOwner(w, name)
		processes = append(processes, sim.Process{Client: o.Client, Run: func() { wl.run(o) }})
	}
	return processes
}

// checkAvailable has a new client acquire the lock after every TTL has expired. If it cannot, it
// records StillBusy, which sim.CheckLeases reports as a stuck lock.
func (wl workload) checkAvailable(w *sim.World) {
	z := newOwner(w, "Z")
	z.Do(func() {
		if acquired, _ := wl.protocol.acquire(z, z.token(1)); !acquired {
			z.record(sim.Event{Kind: sim.Return, Outcome: sim.Failed, Text: sim.StillBusy})
		}
	})
}

// run makes the owner acquire twice and release twice.
func (wl workload) run(o *owner) {
	outer, inner := o.token(1), o.token(2)
	if !wl.enter(o, outer) {
		return
	}
	if wl.outerFirst {
		o.Work()
	}
	remaining := outer
	if wl.enter(o, inner) {
		if wl.outerFirst {
			wl.leave(o, outer)
			remaining = inner
		} else {
			wl.leave(o, inner)
		}
	}
	if wl.extend != nil {
		wl.renew(o, remaining)
	}
	o.Work()
	wl.leave(o, remaining)
}

// enter acquires the lock and records the result in the history.
func (wl workload) enter(o *owner, token string) bool {
	deadline := o.world.Now() + ttl
	o.record(sim.Event{Kind: sim.Call, Text: "TryLock " + ttl.String()})
	acquired, err := wl.protocol.acquire(o, token)
	if err != nil {
		o.record(sim.Event{Kind: sim.Return, Outcome: sim.Unknown, Text: "unknown"})
		return false
	}
	if !acquired {
		o.record(sim.Event{Kind: sim.Return, Outcome: sim.Failed, Text: sim.Busy})
		return false
	}
	o.depth++ // Some flawed protocols rely on this local count.
	o.record(sim.Event{Kind: sim.Return, Outcome: sim.OK, Text: "done"})
	o.record(sim.Event{Kind: sim.Enter, LeaseEnd: deadline})
	return true
}

func (wl workload) leave(o *owner, token string) {
	o.depth--
	o.record(sim.Event{Kind: sim.Leave})
	wl.protocol.release(o, token)
}

// renew extends the lease. The history shows that as leaving and entering with a later deadline.
func (wl workload) renew(o *owner, token string) {
	deadline := o.world.Now() + ttl
	if wl.extend(o, token) {
		o.record(sim.Event{Kind: sim.Leave})
		o.record(sim.Event{Kind: sim.Enter, LeaseEnd: deadline})
	}
}

func (o *owner) record(e sim.Event) {
	e.Client = o.Name()
	e.Key = redisKey
	o.world.Record(e)
}
