package setnxpx

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// contextErr is like ctx.Err, but also checks the clock: a connection with the same deadline can
// time out before the context's timer fires.
func contextErr(ctx context.Context) error {
	if deadline, ok := ctx.Deadline(); ok && !time.Now().Before(deadline) {
		return context.DeadlineExceeded
	}
	return ctx.Err()
}

// withContextError makes err match the context's error if ctx is done. go-redis often reports
// only "i/o timeout".
func withContextError(ctx context.Context, err error) error {
	ctxErr := contextErr(ctx)
	if ctxErr == nil || errors.Is(err, ctxErr) {
		return err
	}
	return fmt.Errorf("%w: %w", ctxErr, err)
}
