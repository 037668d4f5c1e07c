package sim

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// toyLock is a minimal lock, correct or with one known bug, for testing the explorer.
type toyLock struct {
	acquire func(c *Client, token string) (bool, error)
	release func(c *Client, token string)
}

func setWithTTL(c *Client, token string) (bool, error) {
	err := c.Redis().SetArgs(ctx, "k", token, redis.SetArgs{Mode: "NX", TTL: ttl}).Err()
	if err == redis.Nil {
		return false, nil
	}
	return err == nil, err
}

func deleteKey(c *Client, _ string) { c.Redis().Del(ctx, "k") }

func noRelease(*Client, string) {}

func compareAndDelete(c *Client, token string) {
	c.Redis().Eval(ctx, releaseOwn, []string{"k"}, token)
}

func getThenDelete(c *Client, token string) {
	if c.Redis().Get(ctx, "k").Val() == token {
		deleteKey(c, token)
	}
}

func setWithoutTTL(c *Client, token string) (bool, error) {
	return c.Redis().SetNX(ctx, "k", token, 0).Result()
}

func overwrite(c *Client, token string) (bool, error) {
	return true, c.Redis().Set(ctx, "k", token, ttl).Err()
}

func setThenExpire(c *Client, token string) (bool, error) {
	ok, err := setWithoutTTL(c, token)
	if ok {
		err = c.Redis().PExpire(ctx, "k", ttl).Err()
	}
	return ok, err
}

// setOrSteal deletes another client's key if two reads return the same token.
func setOrSteal(c *Client, token string) (bool, error) {
	ok, err := setWithTTL(c, token)
	if ok || err != nil {
		return ok, err
	}
	first := c.Redis().Get(ctx, "k").Val()
	second := c.Redis().Get(ctx, "k").Val()
	if first == second && second != "" {
		deleteKey(c, token)
	}
	return false, nil
}

var (
	correct       = toyLock{acquire: setWithTTL, release: compareAndDelete}
	blindDelete   = toyLock{acquire: setWithTTL, release: deleteKey}
	getThenDel    = toyLock{acquire: setWithTTL, release: getThenDelete}
	neverReleased = toyLock{acquire: setWithoutTTL, release: noRelease}
	noExclusion   = toyLock{acquire: overwrite, release: compareAndDelete}
	twoCommands   = toyLock{acquire: setThenExpire, release: compareAndDelete}
	stealing      = toyLock{acquire: setOrSteal, release: compareAndDelete}
)

// exhaustive is more schedules than any search in these tests has.
const exhaustive = 1 << 20

// run acquires the lock, works and releases it.
func (l toyLock) run(c *Client, token string) {
	until := c.world.Now() + ttl
	ok, err := l.acquire(c, token)
	e := Event{Kind: Return, Client: c.name, Key: "k", Outcome: Failed, Text: Busy}
	switch {
	case err != nil:
		e.Outcome, e.Text = Unknown, "unknown"
	case ok:
		e.Outcome, e.Text = OK, "done"
	}
	c.world.Record(e)
	if e.Outcome != OK {
		return
	}
	c.world.Record(Event{Kind: Enter, Client: c.name, Key: "k", LeaseEnd: until})
	c.Work()
	c.world.Record(Event{Kind: Leave, Client: c.name, Key: "k"})
	l.release(c, token)
}

// toyPlan runs the lock once on each client. Each letter of clients is one client.
func toyPlan(clients string, l toyLock) Plan {
	return Plan{
		TTL: ttl, MaxSchedules: exhaustive,
		Setup: func(w *World) []Process {
			n := w.AddNode("Redis")
			var processes []Process
			for i, name := range strings.Split(clients, "") {
				c := w.AddClient(name, n)
				processes = append(processes, Process{Client: c, Run: func() { l.run(c, tokenOf(i)) }})
			}
			return processes
		},
		Final: func(w *World) {
			z := w.AddClient("Z", w.Nodes()[0])
			z.Do(func() {
				if ok, _ := l.acquire(z, tokenOf(99)); !ok {
					w.Record(Event{Kind: Return, Client: "Z", Key: "k", Outcome: Failed, Text: StillBusy})
				}
			})
		},
	}
}

// collectVotes sends SET NX to all nodes concurrently and counts the successes.
func collectVotes(rdbs []redis.UniversalClient, token string, keyTTL time.Duration) (votes int) {
	replies := make(chan bool, len(rdbs))
	for _, rdb := range rdbs {
		go func() {
			replies <- rdb.SetArgs(ctx, "k", token, redis.SetArgs{Mode: "NX", TTL: keyTTL}).Err() == nil
		}()
	}
	for range rdbs {
		if <-replies {
			votes++
		}
	}
	return votes
}

// quorumPlan has each client collect votes and, with a quorum, enter and never leave.
func quorumPlan(clients string, nodes, quorum int) Plan {
	return quorumPlanWithTTL(ttl, clients, nodes, quorum)
}

// quorumPlanWithTTL is quorumPlan with another TTL. With 0, keys never expire.
func quorumPlanWithTTL(keyTTL time.Duration, clients string, nodes, quorum int) Plan {
	return Plan{
		TTL: ttl, MaxSchedules: exhaustive,
		Setup: func(w *World) []Process {
			w.AddNodes(nodes)
			var processes []Process
			for i, name := range strings.Split(clients, "") {
				c, rdbs := w.AddQuorumClient(name, noRetries)
				processes = append(processes, Process{Client: c, Run: func() {
					until := w.Now() + keyTTL
					if collectVotes(rdbs, tokenOf(i), keyTTL) < quorum {
						return
					}
					if keyTTL == 0 {
						until = Forever
					}
					if until == Forever || w.Now() < until {
						w.Record(Event{Kind: Enter, Client: c.name, Key: "k", LeaseEnd: until})
					}
				}})
			}
			return processes
		},
	}
}

// staggered makes each client's start a step of the schedule. Otherwise every request would be in
// flight from the beginning, and a restart would fail them all.
func staggered(p Plan) Plan {
	setup := p.Setup
	p.Setup = func(w *World) []Process {
		processes := setup(w)
		for i, process := range processes {
			processes[i].Run = func() {
				process.Client.Work()
				process.Run()
			}
		}
		return processes
	}
	return p
}

// lostUpdatePlan has two clients read and write one resource without a lock.
var lostUpdatePlan = Plan{TTL: ttl, MaxSchedules: exhaustive, Setup: setUpLostUpdate}

func setUpLostUpdate(w *World) []Process {
	var processes []Process
	n, r := w.AddNode("Redis"), w.AddResource("stock", 5)
	for _, name := range []string{"A", "B"} {
		c := w.AddClient(name, n)
		processes = append(processes, Process{Client: c, Run: func() {
			c.Work()
			seen, _ := c.Read(r, 0)
			c.Work()
			c.Write(r, seen-1, 0)
		}})
	}
	return processes
}

// toyWatchdog is a lock that renews its lease once, optionally with a bug.
type toyWatchdog struct {
	script       string
	leaks        bool // the watchdog keeps running after the release
	neverCancels bool // the holder is not stopped at its deadline
}

const (
	releaseOwn = `-- release: checks the token
if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end`

	extendOwn = `-- extend: checks the token
if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('PEXPIRE', KEYS[1], ARGV[2]) end`

	extendAny = `-- extend: does not check the token
return redis.call('PEXPIRE', KEYS[1], ARGV[2])`

	extendSet = `-- extend: overwrites or recreates the key
redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
return 1`
)

// watchdogPlan is toyPlan for a toyWatchdog.
func watchdogPlan(clients string, watchdog toyWatchdog) Plan {
	p := toyPlan(clients, correct)
	setup := p.Setup
	p.Budget.Renewals = 2
	p.Setup = func(w *World) []Process {
		processes := setup(w)
		for i := range processes {
			c := processes[i].Client
			processes[i].Run = func() { watchdog.run(c, tokenOf(i)) }
		}
		return processes
	}
	return p
}

func (r toyWatchdog) run(c *Client, token string) {
	lease, cancel := context.WithTimeout(ctx, ttl-sec)
	c.world.AtEnd(cancel)
	if ok, err := setWithTTL(c, token); !ok || err != nil || lease.Err() != nil {
		return
	}
	leave := sync.OnceFunc(func() { c.world.Record(Event{Kind: Leave, Client: c.name, Key: "k"}) })
	onDeadline := leave
	if r.neverCancels {
		onDeadline = func() {}
	}
	c.world.Record(Event{Kind: Enter, Client: c.name, Key: "k", LeaseEnd: Forever})
	stopDeadline := context.AfterFunc(lease, onDeadline)
	go func() {
		select {
		case <-time.After(ttl / 3):
		case <-lease.Done():
			return
		}
		sent := c.world.Now()
		reply := c.Redis().Eval(ctx, r.script, []string{"k"}, token, ttl.Milliseconds()).Val()
		remaining := sent + ttl - sec - c.world.Now()
		if reply != int64(1) || remaining <= 0 {
			return
		}
		if stopDeadline() {
			time.AfterFunc(remaining, onDeadline)
		}
	}()
	c.Work()
	leave()
	if !r.leaks {
		cancel()
	}
	compareAndDelete(c, token)
}
