package lockcore

import (
	"context"
	"math/rand/v2"
	"time"
)

// A Backoff generates exponentially growing delays with jitter.
type Backoff struct {
	initial time.Duration
	current time.Duration
	maximum time.Duration
}

func (o *Options) newBackoff() *Backoff {
	return &Backoff{initial: o.MinBackoff, current: o.MinBackoff, maximum: o.MaxBackoff}
}

// Next returns the next delay. The jitter keeps competing clients from retrying in lockstep.
func (b *Backoff) Next() time.Duration {
	delay := b.current/2 + rand.N(b.current/2+1) // #nosec G404 -- jitter is not a secret
	if b.current > b.maximum/2 {
		b.current = b.maximum
	} else {
		b.current *= 2
	}
	return delay
}

// nextWithin is like Next, but ends the delay soon after a key with the given remaining TTL
// expires; 0 means unknown.
func (b *Backoff) nextWithin(remaining time.Duration) time.Duration {
	delay := b.Next()
	if remaining <= 0 {
		return delay
	}
	return min(delay, remaining+rand.N(b.initial)) // #nosec G404 -- jitter is not a secret
}

// Reset returns to the initial delay.
func (b *Backoff) Reset() { b.current = b.initial }

// SkipToMaximum makes all further delays the longest.
func (b *Backoff) SkipToMaximum() { b.current = b.maximum }

// Sleep waits until d has passed or ctx is done, and returns the context's error, if any.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ContextErr(ctx)
}
