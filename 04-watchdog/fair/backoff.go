package fair

import (
	"context"
	"math/rand/v2"
	"time"
)

// backoff generates exponentially growing delays with jitter.
type backoff struct {
	initial time.Duration
	current time.Duration
	maximum time.Duration
}

func (o *options) newBackoff() *backoff {
	return &backoff{initial: o.minBackoff, current: o.minBackoff, maximum: o.maxBackoff}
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

// nextPoll returns the delay before a queued waiter polls again, at the latest when a key with the
// given remaining TTL expires; 0 means unknown. Polling is only a fallback for a lost wake-up, so
// the backoff jumps to its maximum. It stays there, so that an outage does not make a long queue
// send more commands than before.
func (b *backoff) nextPoll(remaining time.Duration) time.Duration {
	b.current = b.maximum
	delay := b.next()
	if remaining <= 0 {
		return delay
	}
	return min(delay, remaining)
}

// reset returns to the initial delay.
func (b *backoff) reset() {
	b.current = b.initial
}

// sleep waits until d has passed or ctx is done, and returns the context's error, if any.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return contextErr(ctx)
}
