package sim

import (
	"context"
	"fmt"
	"net"
	"runtime"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/resp"
)

// HookFunc adapts a function to [redis.Hook]. It intercepts single commands; next sends one.
type HookFunc func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error

func (f HookFunc) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error { return f(ctx, cmd, next) }
}

func (f HookFunc) DialHook(next redis.DialHook) redis.DialHook { return next }

func (f HookFunc) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

// Args returns a command's arguments as text, so that a hook can use a resp.Match.
func Args(cmd redis.Cmder) []string {
	var args []string
	for _, arg := range cmd.Args() {
		args = append(args, fmt.Sprint(arg))
	}
	return args
}

// Delay returns a hook that sleeps for d before each command.
func Delay(d time.Duration) HookFunc {
	return func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		time.Sleep(d)
		return next(ctx, cmd)
	}
}

// OnRequest returns a hook that calls f before each matching command is sent.
func OnRequest(m resp.Match, f func()) HookFunc {
	return func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		if m(Args(cmd)) {
			f()
		}
		return next(ctx, cmd)
	}
}

// DelayRequests is like [Delay], for only the matching commands.
func DelayRequests(m resp.Match, d time.Duration) HookFunc {
	return OnRequest(m, func() { time.Sleep(d) })
}

// DelayReplies returns a hook that sleeps for d after each matching command.
func DelayReplies(m resp.Match, d time.Duration) HookFunc {
	return func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		if m(Args(cmd)) {
			defer time.Sleep(d)
		}
		return next(ctx, cmd)
	}
}

// WrapConns passes each connection that a client dials through wrap. The options must have a
// Dialer, as those of a simulated client do.
func WrapConns(o *redis.Options, wrap func(net.Conn) net.Conn) {
	dial := o.Dialer
	o.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return wrap(conn), nil
	}
}

// ErrorReply is a [redis.Error], for hooks that reply in place of Redis.
type ErrorReply string

func (e ErrorReply) Error() string { return string(e) }
func (e ErrorReply) RedisError()   {}

// FlushPools empties every sync.Pool, such as that of the timers with which go-redis waits for a
// connection. Using a timer outside the bubble that created it is a fatal error. A sync.Pool drops
// its items after two garbage collections.
func FlushPools() {
	runtime.GC()
	runtime.GC()
}
