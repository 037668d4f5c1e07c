package resp

import "slices"

// Fault is a failure that is injected at one request. The zero value means none.
type Fault int

const (
	LoseRequest  Fault = iota + 1 // the connection breaks before the request is executed
	LoseReply                     // the connection breaks after the request is executed
	DeliverLate                   // the request is held until the test delivers it
	PauseBefore                   // the client pauses before sending
	PauseAfter                    // the client pauses before reading the reply
	CrashAfter                    // the client crashes before reading the reply
	FailUpstream                  // the request is executed, but a proxy replies with its own error
)

// Rule injects a fault into the next Times matching requests. L is the network's handle for a
// request that DeliverLate delays.
type Rule[L any] struct {
	Fault Fault
	Match Match
	Times int
	Late  L
}

// ConsumeRule finds the first rule that matches the request and has one of the faults, decrements
// its Times, and returns it. It returns the zero Rule if there is none.
func ConsumeRule[L any](rules []Rule[L], args []string, faults ...Fault) Rule[L] {
	for i, r := range rules {
		if r.Times > 0 && slices.Contains(faults, r.Fault) && r.Match(args) {
			rules[i].Times--
			return r
		}
	}
	return Rule[L]{}
}
