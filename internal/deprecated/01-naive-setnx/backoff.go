package naivesetnx

import (
	"context"
	"math/rand/v2"
	"time"
)

// backoff generates exponentially growing delays with jitter.
type backoff struct {
	current time.Duration
	maximum time.Duration
}

func (o *options) newBackoff() *backoff {
	return &backoff{current: o.minBackoff, maximum: o.maxBackoff}
}

// next returns the next delay. The jitter keeps competing clients from retrying in lockstep.
func (b *backoff) next() time.Duration {
	delay := b.current/2 + rand.N(b.current/2+1) // #nosec G404 -- jitter is not a secret
	if b.current > b.maximum/2 {
		b.current = b.maximum
	} else {
		b.current *= 2
	}
	return delay
}

// sleep waits until d has passed or ctx is done, and returns the context's error, if any.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return contextErr(ctx)
}
