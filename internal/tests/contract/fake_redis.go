package contract

import (
	"context"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
)

// noOutage is the value of fakeRedis.outage for a healthy Redis.
const noOutage sim.ErrorReply = ""

// fakeRedis answers commands from a go-redis hook, which is much faster than the simulator. It
// stores nothing: it reports redisKey as held, and lets every other script succeed.
type fakeRedis struct {
	chapter      locks.Chapter
	commands     atomic.Int64
	outage       atomic.Value // the sim.ErrorReply to every command, unless it is noOutage
	acquireNanos atomic.Int64 // the latency of a successful acquire; needs the wall clock
}

func (f *fakeRedis) newClient() *redis.Client {
	options := &redis.Options{Addr: "127.0.0.1:1"} // never dialled
	dialError(syscall.ECONNREFUSED)(options)       // subscriptions bypass the hook
	rdb := redis.NewClient(options)
	rdb.AddHook(sim.HookFunc(f.process))
	return rdb
}

func (f *fakeRedis) process(_ context.Context, cmd redis.Cmder, _ redis.ProcessHook) error {
	f.commands.Add(1)
	if outage, _ := f.outage.Load().(sim.ErrorReply); outage != noOutage {
		cmd.SetErr(outage)
		return outage
	}
	setReply(cmd, f.reply(cmd.Args()))
	return nil
}

func (f *fakeRedis) reply(args []any) any {
	if !strings.HasPrefix(args[evalScript].(string), "-- acquire") {
		return int64(1)
	}
	if args[evalFirstKey] == redisKey {
		return time.Hour.Milliseconds() // the holder's remaining TTL
	}
	start := time.Now()
	for time.Since(start).Nanoseconds() < f.acquireNanos.Load() {
		// Spin, because sleeping is not precise enough.
	}
	if f.chapter.HasFencing {
		return []any{"1"} // the fencing counter
	}
	return "OK"
}
