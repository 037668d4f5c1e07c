package sim

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"example.com/redislock/internal/harness/resp"
)

// Check replays a history and returns the first violation. It knows nothing about the lock's
// implementation.
//
// Entering the critical section while the previous holder is frozen is not a violation, because
// no lease can prevent it. A stale write by that holder after it thaws is one.
func Check(h *History) Finding { return newChecker(h).run() }

// CheckLeases is Check for explorations, where any client can be arbitrarily slow. Two clients in
// the critical section are then a violation only while both leases are valid. It also checks
// renewals, and that a crashed client's key has a TTL.
func CheckLeases(h *History) Finding { return newLeaseChecker(h).run() }

// checker is the state of the system, rebuilt event by event.
type checker struct {
	events []Event
	nodes  int
	leases bool // apply the rules of CheckLeases
	seq    int  // the current event, counted from 1 so that 0 means "never"

	sections map[clientKey]section // clients in a critical section
	keys     map[nodeKey]keyInfo
	crashed  map[string]bool
	frozen   map[string]bool
	acquired map[string]bool // clients that have entered and not called the lock since
	blocked  bool            // the last attempt found the lock busy, with no running holder

	lastFence int64                // the latest holder's fencing token
	lastEnter map[string]int       // by client
	lastRead  map[clientKey]int    // by client and resource
	lastWrite map[string]writeInfo // by resource
}

type clientKey struct{ client, key string }

type nodeKey struct{ node, key string }

type keyInfo struct {
	owner   string
	since   time.Duration
	expires time.Duration // Forever if the key has no TTL
}

type writeInfo struct {
	client string
	seq    int
}

// section is one client's presence in a critical section.
type section struct {
	depth    int // more than 1 after a reentrant acquire
	leaseEnd time.Duration
}

func (s section) leaseValid(now time.Duration) bool {
	return s.leaseEnd == Forever || s.leaseEnd > now
}

func newChecker(h *History) *checker {
	return &checker{
		events:    h.Events,
		nodes:     max(1, len(h.Nodes)),
		sections:  map[clientKey]section{},
		keys:      map[nodeKey]keyInfo{},
		crashed:   map[string]bool{},
		frozen:    map[string]bool{},
		acquired:  map[string]bool{},
		lastEnter: map[string]int{},
		lastRead:  map[clientKey]int{},
		lastWrite: map[string]writeInfo{},
	}
}

func newLeaseChecker(h *History) *checker {
	c := newChecker(h)
	c.leases = true
	return c
}

func (c *checker) run() Finding {
	for _, e := range c.events {
		c.seq++
		if f := c.apply(e); f != nil {
			return *f
		}
	}
	return Finding{Verdict: Safe, EventIndex: -1, Why: "no violation"}
}

// violation returns a finding at the current event.
func (c *checker) violation(v Verdict, format string, args ...any) *Finding {
	return &Finding{Verdict: v, EventIndex: c.seq - 1, Why: fmt.Sprintf(format, args...)}
}

// apply updates the state with one event. It returns nil unless the event is a violation.
func (c *checker) apply(e Event) *Finding {
	switch e.Kind {
	case Call:
		return c.onCall(e)
	case Return:
		return c.onReturn(e)
	case Enter:
		return c.onEnter(e)
	case Leave:
		c.onLeave(e)
	case Command:
		return c.onCommand(e)
	case Expire:
		return c.onExpire(e)
	case Fault:
		return c.onFault(e)
	case Read:
		c.lastRead[clientKey{e.Client, e.Key}] = c.seq
	case Write:
		return c.onWrite(e)
	}
	return nil
}

func (c *checker) onCall(e Event) *Finding {
	if e.Text == SendsRenewal {
		return c.violation(RenewsLate,
			"%s sends a renewal at %v, after leaving the critical section.", e.Client, e.RoundedAt())
	}
	delete(c.acquired, e.Client)
	return nil
}

func (c *checker) onReturn(e Event) *Finding {
	switch e.Text {
	case Busy:
		return c.onBusy(e)
	case StillBusy:
		return c.violation(Stuck,
			"%s finds the lock busy at %v, after every TTL has expired.", e.Client, e.RoundedAt())
	}
	return nil
}

// onBusy checks that a busy lock belongs to another live client or will expire. With several
// nodes, the lock belongs to the client that owns the key on a quorum.
func (c *checker) onBusy(e Event) *Finding {
	running := func(client string) bool { return !c.frozen[client] }
	c.blocked = !slices.ContainsFunc(c.otherHolders(e), running)

	own := 0
	var orphanedBy []string // one entry per node where a crashed client's key has no TTL
	for where, key := range c.keys {
		if where.key != e.Key {
			continue
		}
		if key.owner == e.Client {
			own++
		} else if c.crashed[key.owner] && key.expires == Forever {
			orphanedBy = append(orphanedBy, key.owner)
		}
	}

	quorum := c.nodes/2 + 1
	_, holding := c.sections[clientKey{e.Client, e.Key}]
	switch {
	case own >= quorum && holding:
		return c.violation(SelfBlocked,
			"%s finds the lock busy at %v while holding it.", e.Client, e.RoundedAt())
	case own >= quorum && c.leases && c.nodes > 1:
		// A vote arrived too late to count and its rollback is in flight. Plan.Final detects any
		// key that the rollback leaves behind.
		return nil
	case own >= quorum:
		return c.violation(Stuck,
			"%s finds the lock busy at %v, but the key is its own.", e.Client, e.RoundedAt())
	case c.nodes-len(orphanedBy) < quorum:
		return c.violation(Stuck, "%s finds the lock busy at %v; %s crashed and its key has no TTL.",
			e.Client, e.RoundedAt(), slices.Min(orphanedBy))
	}
	return nil
}

func (c *checker) onEnter(e Event) *Finding {
	for _, other := range c.otherHolders(e) {
		if f := c.checkOverlap(e, other); f != nil {
			return f
		}
	}
	if e.Fence != 0 && e.Fence <= c.lastFence {
		return c.violation(FenceOutOfOrder, "%s enters at %v with fencing token %d, after token %d.",
			e.Client, e.RoundedAt(), e.Fence, c.lastFence)
	}
	c.lastFence = e.Fence
	id := clientKey{e.Client, e.Key}
	c.sections[id] = section{depth: c.sections[id].depth + 1, leaseEnd: e.LeaseEnd}
	c.lastEnter[e.Client] = c.seq
	c.acquired[e.Client] = true
	c.blocked = false
	return nil
}

// checkOverlap judges an Enter that happens while other is in the same critical section.
func (c *checker) checkOverlap(e Event, other string) *Finding {
	theirs := c.sections[clientKey{other, e.Key}]
	switch {
	case !c.leases && !c.frozen[other]:
		return c.violation(TwoHolders,
			"%s enters at %v while %s is in the critical section.", e.Client, e.RoundedAt(), other)
	case c.leases && theirs.leaseEnd == Forever:
		return c.violation(TwoValidLeases,
			"%s enters at %v, before %s's context is cancelled.", e.Client, e.RoundedAt(), other)
	case c.leases && theirs.leaseValid(e.At):
		return c.violation(TwoValidLeases, "%s enters at %v while %s's lease is valid until %v.",
			e.Client, e.RoundedAt(), other, theirs.leaseEnd.Round(time.Millisecond))
	}
	return nil
}

// otherHolders returns the other clients in the critical section of the event's lock, sorted.
func (c *checker) otherHolders(e Event) []string {
	var clients []string
	for id := range c.sections {
		if id.key == e.Key && id.client != e.Client {
			clients = append(clients, id.client)
		}
	}
	slices.Sort(clients)
	return clients
}

func (c *checker) onLeave(e Event) {
	id := clientKey{e.Client, e.Key}
	s := c.sections[id]
	if s.depth <= 1 {
		delete(c.sections, id)
		return
	}
	s.depth--
	c.sections[id] = s
}

func (c *checker) onCommand(e Event) *Finding {
	if e.Before != "" && e.Before != e.Client && e.After == "" {
		return c.violation(DeletedOthers, "at %v %s deletes the key that %s has held since %v.",
			e.RoundedAt(), e.Client, e.Before, c.keys[nodeKey{e.Node, e.Key}].since)
	}
	if c.leases && c.acquired[e.Client] && e.Before != e.Client && !c.isLateVote(e) {
		if f := c.checkFormerHolder(e); f != nil {
			return f
		}
	}
	c.updateKey(e)
	return nil
}

// isLateVote reports whether a holder's command is an acquire that reaches one more node after
// the quorum was complete.
func (c *checker) isLateVote(e Event) bool {
	name, _, _ := strings.Cut(e.Text, " ")
	return c.nodes > 1 && (name == "acquire" || resp.Acquires([]string{name}))
}

// checkFormerHolder checks that a client neither recreates nor extends a key that it has lost.
func (c *checker) checkFormerHolder(e Event) *Finding {
	if e.After == "" {
		return nil
	}
	if e.Before == "" && e.After == e.Client {
		return c.violation(Revived,
			"%s sets its key again at %v, after losing it.", e.Client, e.RoundedAt())
	}
	before := c.keys[nodeKey{e.Node, e.Key}]
	extended := before.expires != Forever && (e.TTL == Forever || e.At+e.TTL > before.expires)
	if e.Before != "" && (e.After == e.Client || extended) {
		return c.violation(RenewedOthers, "at %v %s renews the key that %s has held since %v.",
			e.RoundedAt(), e.Client, e.Before, before.since)
	}
	return nil
}

// updateKey stores the key's owner and expiry after an event.
func (c *checker) updateKey(e Event) {
	where := nodeKey{e.Node, e.Key}
	if e.After == "" {
		delete(c.keys, where)
		return
	}
	key := keyInfo{owner: e.After, since: c.keys[where].since, expires: Forever}
	if e.Before != e.After {
		key.since = e.RoundedAt()
	}
	if e.TTL != Forever {
		key.expires = e.At + e.TTL
	}
	c.keys[where] = key
}

// onExpire checks that a single-node lock with a context cancelled it before the key expired.
func (c *checker) onExpire(e Event) *Finding {
	delete(c.keys, nodeKey{e.Node, e.Key})
	if c.leases && c.nodes == 1 && c.sections[clientKey{e.Before, e.Key}].leaseEnd == Forever {
		return c.violation(OutlivesKey,
			"%s's key expires at %v, before its context is cancelled.", e.Before, e.RoundedAt())
	}
	return nil
}

func (c *checker) onFault(e Event) *Finding {
	switch e.Text {
	case Crashes:
		return c.onClientCrash(e)
	case Freezes:
		c.frozen[e.Client] = true
	case Thaws:
		delete(c.frozen, e.Client)
	case restartsEmpty, failsOver:
		maps.DeleteFunc(c.keys, func(where nodeKey, _ keyInfo) bool { return where.node == e.Node })
	case isSet:
		c.updateKey(e)
	}
	return nil
}

func (c *checker) onClientCrash(e Event) *Finding {
	c.crashed[e.Client] = true
	maps.DeleteFunc(c.sections, func(id clientKey, _ section) bool { return id.client == e.Client })
	for _, key := range c.keys {
		if c.leases && key.owner == e.Client && key.expires == Forever {
			return c.violation(LeftNoTTL,
				"%s crashes at %v, and its key will never expire.", e.Client, e.RoundedAt())
		}
	}
	return nil
}

func (c *checker) onWrite(e Event) *Finding {
	if e.Outcome != OK {
		return nil
	}
	if c.isStale(e.Client, e.Key) {
		return c.violation(StaleWrite, "at %v %s overwrites the newer value that %s wrote.",
			e.RoundedAt(), e.Client, c.lastWrite[e.Key].client)
	}
	c.lastWrite[e.Key] = writeInfo{e.Client, c.seq}
	return nil
}

// isStale reports whether another client has written the resource since this client last read it
// or entered the critical section.
func (c *checker) isStale(client, resource string) bool {
	write := c.lastWrite[resource]
	upToDate := max(c.lastRead[clientKey{client, resource}], c.lastEnter[client])
	return write.client != client && write.seq > upToDate
}
