package testenv

import (
	"context"
	"time"
)

// A test cannot raise these timeouts of the locks, and a busy machine can exceed them.
const (
	NodeTimeout   = 250 * time.Millisecond // of lock.go in chapters 06 and 07
	UnlockTimeout = 2 * time.Second        // of the production locks
)

// RetryTimeouts repeats a call that has used up its timeout and failed, until ctx is done or a
// minute has passed. A quicker failure is final, because a busy machine does not explain it.
func RetryTimeouts(ctx context.Context, timeout time.Duration, call func() error) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		start := time.Now()
		err := call()
		if err == nil || time.Since(start) < timeout || ctx.Err() != nil {
			return err
		}
	}
}
