package sim

import "time"

// Event is one entry of a [History].
type Event struct {
	At      time.Duration `json:"at"` // since the scenario began
	Kind    Kind          `json:"kind"`
	Client  string        `json:"client,omitempty"`
	Node    string        `json:"node,omitempty"`
	Key     string        `json:"key,omitempty"`   // the Redis key, or the resource's name
	Text    string        `json:"text"`            // a Command's name and arguments, or a description
	Reply   string        `json:"reply,omitempty"` // the node's reply to a Command
	Outcome Outcome       `json:"outcome,omitempty"`

	// The client that owned the key before and after the event ("" if there was no key), and the
	// key's TTL after it.
	Before string        `json:"before,omitempty"`
	After  string        `json:"after,omitempty"`
	TTL    time.Duration `json:"ttl,omitempty"`

	// Late is how long a Command was in flight. Only explorations set it.
	Late time.Duration `json:"late,omitempty"`

	// LeaseEnd is the holder's deadline in an Enter event, or 0 if unknown. Forever means that the
	// lock cancels a context instead, so the lease counts as valid until the holder leaves.
	LeaseEnd time.Duration `json:"leaseEnd,omitempty"`

	// Fence is the holder's fencing token in an Enter event of an exploration, or 0 if it has none.
	Fence int64 `json:"fence,omitempty"`
}

// Forever is the TTL of a key that never expires.
const Forever = time.Duration(-1)

// RoundedAt returns At in whole milliseconds, which hides the tiny latencies that order the nodes.
func (e Event) RoundedAt() time.Duration { return e.At.Round(time.Millisecond) }

// KeyState describes the key after the event, such as "A, TTL 30s".
func (e Event) KeyState() string {
	switch {
	case e.After == "":
		return "free"
	case e.TTL == Forever:
		return e.After + ", no TTL"
	}
	return e.After + ", TTL " + e.TTL.Round(time.Millisecond).String()
}

// Kind is the type of an Event.
type Kind string

const (
	Call    Kind = "call"    // a client calls a method of its lock
	Return  Kind = "return"  // the call returns, with an Outcome
	Enter   Kind = "enter"   // a client enters the critical section
	Leave   Kind = "leave"   // a client leaves the critical section
	Command Kind = "command" // a node executes a command
	Expire  Kind = "expire"  // a key expires or is evicted
	Fault   Kind = "fault"   // an injected fault begins or ends
	Read    Kind = "read"    // a client reads a Resource
	Write   Kind = "write"   // a client writes a Resource, with an Outcome
)

// Outcome is the result of a call as its caller sees it.
type Outcome string

const (
	OK      Outcome = "ok"
	Failed  Outcome = "failed"  // it had no effect
	Unknown Outcome = "unknown" // it may have taken effect
)

// Values of Event.Text that the checker or a timeline interprets.
const (
	// Call: the client sends a renewal after leaving the critical section.
	SendsRenewal = "sends a renewal"

	// Return.
	Busy      = "busy"       // the lock is held
	StillBusy = "still busy" // the lock is held after every TTL should have expired

	// Leave: the client stops early because it has lost the lock.
	Cancelled = "context cancelled"

	// Fault of a client. A freeze stops it at an arbitrary point, and a pause at a chosen command.
	Crashes = "crashes"
	Freezes = "freezes"
	Thaws   = "thaws"   // ends a freeze
	Pauses  = "pauses"  // a prefix, as in "pauses before DEL"
	Resumes = "resumes" // ends a pause

	// Fault of a node.
	isSet         = "set"
	restartsEmpty = "restarts empty"
	failsOver     = "fails over to an empty replica"
)

// LostSuffix ends the Reply of a command whose reply never reached the client.
const LostSuffix = ", lost"
