package contract

import (
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/resp"
)

// noTTL makes server.Set create a key that never expires.
const noTTL = 0

// server is one Redis, simulated or real, and the faults that it can have. Most methods are
// documented on sim.Node.
type server interface {
	Connect(name string, opts ...redisOption) link

	// These bypass the clients' links. TTL is 0 for a missing key, and sim.Forever for a key that
	// never expires.
	Value(key string) string
	TTL(key string) time.Duration
	Set(key, value string, ttl time.Duration)
	Delete(key string)

	Hang()
	Resume()
	Crash()
	Restart()
	RestartEmpty()
	FailCommands(reply string) // answers every command with this error, until Recover
	Recover()
	ExhaustMemory()
	RestoreMemory()

	// Slack is the tolerance for timing assertions.
	Slack() time.Duration
}

// link is a go-redis client and the network between it and the server. Most methods are
// documented on sim.Client.
type link interface {
	Redis() redis.UniversalClient
	LoseReply(m resp.Match, times int)
	LoseRequest(m resp.Match, times int)
	DeliverLate(m resp.Match) delayedCommand
	Partition()
	Heal()
	Requests() []string // the names of the commands that have reached the server
}

// delayedCommand is a command that the network holds back.
type delayedCommand interface {
	Caught() bool // reports whether the client has sent it
	Deliver()     // passes it on and waits until Redis has executed it
}
