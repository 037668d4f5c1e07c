package judge

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// outageReply is an error after which go-redis does not resend.
const outageReply = "ERR unavailable"

// writeRejectedReply is the reply to every write after a failed snapshot.
const writeRejectedReply = "MISCONF cannot write"

const errorDropped = "The error of one command is dropped, or is turned into a plain false."

func anyCommand([]string) bool { return true }

// expectErrors makes a call of A's twice: with an outage that begins at the fault position, and
// with requests that time out. It must return an error both times.
func (tr *trial) expectErrors(start func() *call) {
	tr.suspect(errorDropped)
	tr.a.PauseBefore(tr.faultTarget())
	paused := start()
	if !tr.faultFired.Load() {
		return
	}
	tr.node.FailCommands(outageReply)
	tr.a.Resume()
	paused.expectError("Redis replied with an error")

	tr.suspect("A timeout is treated as a refusal, but it leaves the outcome unknown.")
	tr.sleep(time.Second)
	tr.a.note("requests time out")
	tr.a.timesOut.Store(true)
	start().expectError("its requests timed out")
}

// expectRejectedWrite makes a call while scripts cannot write. The call must fail, unless it has
// set the key's TTL without a script.
func (tr *trial) expectRejectedWrite(start func() *call) {
	tr.suspect("The script ignores an error from redis.pcall, which returns it as a table. In Lua, " +
		"a table is true. Use redis.call, which ends the script with the error.")
	before := tr.node.TTL(key)
	tr.node.FailScriptWrites(writeRejectedReply)
	c := start().within(callTimeout)
	if tr.node.TTL(key) > before {
		return
	}
	const reason = "Redis rejected the write"
	c.expectFailure(reason)
	c.expectError(reason)
}

// failOnce makes A's next matching command fail without reaching Redis. It spares transactions,
// which do not fail in part.
func (tr *trial) failOnce(match resp.Match) {
	var failed atomic.Bool
	fail := func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		args := sim.Args(cmd)
		if failed.Load() || resp.IsSetup(args) || !match(args) {
			return next(ctx, cmd)
		}
		failed.Store(true)
		tr.a.note(resp.Name(args) + " fails")
		return errors.New(outageReply)
	}
	tr.a.rdb.AddHook(sim.HookFunc(fail))
}
