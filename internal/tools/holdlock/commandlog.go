package main

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// Do reports neither that it has to wait nor its renewals, so go-redis hooks log them.

// logWaiting returns a hook that takes a second attempt to acquire to mean that the lock is busy.
func (h *holder) logWaiting() sim.HookFunc {
	var attempts atomic.Int64
	return func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		if resp.Acquires(sim.Args(cmd)) && !h.acquired.Load() && attempts.Add(1) == 2 {
			h.log.Print("busy, waiting")
		}
		return next(ctx, cmd)
	}
}

// logRenewals returns a hook that logs the outcome of each renewal on one node.
func (h *holder) logRenewals(prefix string) sim.HookFunc {
	return func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		err := next(ctx, cmd)
		if !resp.Extends(sim.Args(cmd)) || cmd.Name() != "eval" { // Lock 01's PEXPIRE is no renewal.
			return err
		}
		reply := cmd.(interface{ Val() any })
		switch {
		case err != nil && h.chapter.Nodes > 1 && errors.Is(err, ctx.Err()):
			// In 06 and 07, only broadcast's timeouts cancel a command's context.
			h.log.Printf("%srenewal failed: the node did not reply in time", prefix)
		case err != nil:
			h.log.Printf("%srenewal failed: %v", prefix, err)
		case reply.Val() == int64(1):
			h.log.Printf("%srenewed", prefix)
		default:
			h.log.Printf("%srenewal refused", prefix)
		}
		return err
	}
}
