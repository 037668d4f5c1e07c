package lockcore

import (
	"context"
	"errors"
	"time"
)

// Renew resets the key's TTL if the key still holds the token.
func (l *Lease) Renew(ctx context.Context, ttl time.Duration) error {
	// Redis may execute the command without our hearing of it, so an earlier deadline applies
	// before the command is sent. A later one applies only when Redis confirms it.
	requested := l.call.Options.NewValidity(time.Now(), ttl)
	shortens := requested.Deadline().Before(l.valid.Deadline())
	if shortens {
		l.setValidity(requested)
	}

	keptLonger, err := l.sendRenewal(ctx, ttl, shortens)
	if keptLonger {
		// A failed Extend or a nested lock has left that TTL, which would block others after a
		// crash. Aim for the same expiry again, because ttl may end at the limit of WithMaxHold.
		_, err = l.sendRenewal(ctx, ttl-time.Since(requested.Start), true)
	}
	return err
}

// sendRenewal sends ExtendScript, and updates the validity from its reply.
func (l *Lease) sendRenewal(
	ctx context.Context, ttl time.Duration, mayShorten bool,
) (keptLonger bool, err error) {
	opts := l.call.Options
	req := l.NewRequest(l.ExtendScript, []string{l.call.Key}, l.token, ttl.Milliseconds())
	if mayShorten {
		req.Args = append(req.Args, "shorten")
	}
	reply, err := req.Send(ctx) // no backoff: the watchdog schedules the retries
	keptLonger = reply == replyKeptLonger
	if err == nil && !keptLonger {
		err = ParseStatusReply(reply)
	}
	if mayShorten && (req.MayHaveRun || IsUnknownOutcome(err)) {
		l.maxTrustedTTL = min(l.maxTrustedTTL, ttl)
	}

	switch {
	case err == nil:
		l.setValidity(opts.NewValidity(req.SentAt, min(ttl, l.maxTrustedTTL)))
	case errors.Is(err, ErrNotHeld):
		lost := opts.NewValidity(time.Now(), 0)
		lost.LossErr = err
		l.setValidity(lost)
	}
	return keptLonger, err
}
