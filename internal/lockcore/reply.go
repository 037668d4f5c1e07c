package lockcore

import (
	"errors"
	"fmt"
	"time"
)

// Replies of the scripts that act only if the key holds the caller's token.
const (
	ReplyOK          int64 = 1
	replyNoKey       int64 = 0
	replyOtherHolder int64 = -1

	replyKeptLonger int64 = 2 // a renewal has succeeded, but the TTL is longer than it asked for
)

// parseBusyReply returns a HeldError if the reply to an acquire says that the lock is busy.
func parseBusyReply(reply any) error {
	pttl, isBusy := reply.(int64)
	if !isBusy {
		return nil
	}
	// PTTL rounds down, so add 1. That also turns -1, for no expiry, into 0, for unknown.
	return HeldError{Remaining: time.Duration(pttl+1) * time.Millisecond}
}

// parseGrant checks a reply to acquireScript that is not busy.
func parseGrant(reply any) error {
	if reply != "OK" {
		return UnexpectedReply(reply)
	}
	return nil
}

// ParseStatusReply converts the reply of a script that compares the token into an error.
func ParseStatusReply(reply any) error {
	switch reply {
	case ReplyOK:
		return nil
	case replyNoKey:
		return ErrExpired
	case replyOtherHolder:
		return ErrStolen
	default:
		return UnexpectedReply(reply)
	}
}

// ParseReleaseReply is like ParseStatusReply, but allows for an earlier release that may have been
// executed. Before the lease's deadline, a missing token is then ambiguous: that release may have
// removed it, but so may a restart or an eviction, which also admits another client.
func ParseReleaseReply(reply any, mayHaveRun bool, deadline time.Time) error {
	err := ParseStatusReply(reply)
	if errors.Is(err, ErrNotHeld) && mayHaveRun && InFuture(deadline) {
		return ErrReleaseUnconfirmed
	}
	return err
}

// UnexpectedReply reports a reply that no script returns. A proxy or a hook may have replaced the
// real one, so the outcome is unknown.
func UnexpectedReply(reply any) error {
	return unknownOutcomeError{fmt.Errorf("unexpected reply %#v", reply)}
}
