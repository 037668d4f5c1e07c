// Package sim is a deterministic simulator for Redis locks. Real lock code and real go-redis
// clients talk to embedded Redis servers over an in-memory network that injects faults.
//
// Everything runs in a [testing/synctest] bubble, whose clock advances only when every goroutine
// is blocked. An hour takes milliseconds, and a key expires exactly on time on any machine.
//
// # Scenarios
//
// [Run] creates a [World]. A scenario adds servers with [World.AddNode] and client processes with
// [World.AddClient], runs code on a client with [Client.Do], injects faults, and advances the clock
// with [World.AdvanceTo]. Give each step its own time: goroutines that wake at the same instant run
// in no particular order.
//
// The result is a [History]. Commands, expiries and faults are recorded automatically. The
// scenario uses [World.Record] to add what the network cannot see: when a client enters and leaves
// the critical section, and what its calls return. [Check] finds the first violation in a history,
// and package timeline renders it.
//
// # The path of a request
//
//	conn.go          go-redis writes the request to an in-memory connection
//	network.go       the client's fault rules pause the client, or drop or delay the request
//	explore_gate.go  in an exploration, the request waits until the schedule selects it
//	execute.go       the node executes and records it, unless the node is down or hung
//	conn.go          go-redis reads the reply, unless it was dropped
//
// Connection setup (HELLO, CLIENT and so on) bypasses fault rules and is not recorded. A random
// token is recorded as "A's token", after the client that first sent it.
// A key is owned by the client that wrote its current value.
//
// # Exploration
//
// A scenario tests one interleaving. [Explore] is a bounded model checker that tests all of them:
// every order of the clients' commands and key expiries, with as many faults as the [Plan] allows.
//
// Its result says nothing about more clients or faults, hung nodes, randomized backoff, or clients
// that treat some nodes specially. Time advances only to the next expiry, to a sleeping client's
// next command, or to the next renewal. Other timers fire only if they are due on the way.
//
// # Limits
//
//   - A node is miniredis. It has no replication and no cluster redirects, WAIT returns 0, and some
//     error messages differ. Test topology on real servers.
//   - Blocking commands such as BLPOP are not supported.
//   - The history tracks only the first key of each command.
//   - Requests on one connection stay in order and are never duplicated by the network.
//   - Requests take no time, unless [Client.DeliverLate], [Node.Hang] or [Delay] adds latency.
//   - A frozen client blocks only at its next I/O or [Client.Do]. Its timers still fire on time.
//   - go-redis detects a broken idle connection only when it next uses it, and then retries.
//   - A fault rule applies to the client's requests to all nodes.
package sim
