package watchdog

import (
	"errors"
	"fmt"
	"time"
)

// Replies of the scripts that act only if the key holds the caller's token.
const (
	replyOK          int64 = 1
	replyNoKey       int64 = 0
	replyOtherHolder int64 = -1
)

// parseAcquireReply returns nil if the lock was acquired, and a heldError if it is busy.
func parseAcquireReply(reply any) error {
	if pttl, ok := reply.(int64); ok {
		// PTTL rounds down, so add 1. That also turns -1, for no expiry, into 0, for unknown.
		return heldError{remaining: time.Duration(pttl+1) * time.Millisecond}
	}
	if reply != "OK" {
		return unexpectedReply(reply)
	}
	return nil
}

// parseStatusReply converts the reply of a script that compares the token into an error.
func parseStatusReply(reply any) error {
	switch reply {
	case replyOK:
		return nil
	case replyNoKey:
		return ErrExpired
	case replyOtherHolder:
		return ErrStolen
	default:
		return unexpectedReply(reply)
	}
}

// parseReleaseReply is like parseStatusReply, but allows for an earlier release that may have been
// executed. Before the lease's deadline, a missing token is then ambiguous: that release may have
// removed it, but so may a restart or an eviction, which also admits another client.
func parseReleaseReply(reply any, mayHaveRun bool, deadline time.Time) error {
	err := parseStatusReply(reply)
	if errors.Is(err, ErrNotHeld) && mayHaveRun && inFuture(deadline) {
		return ErrReleaseUnconfirmed
	}
	return err
}

// unexpectedReply reports a reply that no script returns. A proxy or a hook may have replaced the
// real one, so the outcome is unknown.
func unexpectedReply(reply any) error {
	return unknownOutcomeError{fmt.Errorf("unexpected reply %#v", reply)}
}
