package lockcore

import (
	"context"
	"errors"
	"time"
)

// Renew resets the key's TTL if the key still holds the token.
func (l *Lease) Renew(ctx context.Context, ttl time.Duration) error {
	opts := l.call.Options

	// Redis may execute the command without our hearing of it, so an earlier deadline applies
	// before the command is sent. A later one applies only when Redis confirms it.
	requested := opts.NewValidity(time.Now(), ttl)
	if requested.Deadline().Before(l.valid.Deadline()) {
		l.mustShorten = true
		l.setValidity(requested)
	}

	req := l.NewRequest(l.ExtendScript, []string{l.call.Key}, l.token, ttl.Milliseconds())
	if l.mustShorten {
		req.Args = append(req.Args, "shorten")
	}
	reply, err := req.Send(ctx) // no backoff: the watchdog schedules the retries
	keptLonger := reply == replyKeptLonger
	if err == nil && !keptLonger {
		err = ParseStatusReply(reply)
	}
	if l.mustShorten && (req.MayHaveRun || IsUnknownOutcome(err)) {
		l.maxTrustedTTL = min(l.maxTrustedTTL, ttl)
	}

	switch {
	case err == nil:
		l.mustShorten = keptLonger
		l.setValidity(opts.NewValidity(req.SentAt, min(ttl, l.maxTrustedTTL)))
	case errors.Is(err, ErrNotHeld):
		lost := opts.NewValidity(time.Now(), 0)
		lost.LossErr = err
		l.setValidity(lost)
	}
	return err
}
