package judge

import (
	"context"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"
)

// Lock05 is a reentrant lock.
type Lock05 struct {
	Acquire func(ctx context.Context, rdb redis.UniversalClient, key, owner, token string,
		ttl time.Duration) (time.Time, bool, error)
	Release func(ctx context.Context, rdb redis.UniversalClient, key, token string) (bool, error)
	Renew   func(ctx context.Context, rdb redis.UniversalClient, key, token string,
		ttl time.Duration) (bool, error)
}

func (s Lock05) requirements() []requirement {
	l := lock{
		acquireFunc: func(ctx context.Context, h *hold) (acquired bool, err error) {
			c := h.client
			h.deadline, acquired, err = s.Acquire(ctx, c.rdb, h.key, c.owner, h.token, h.ttl)
			return acquired, err
		},
		releaseFunc: func(ctx context.Context, h *hold) (bool, error) {
			return s.Release(ctx, h.client.rdb, h.key, h.token)
		},
		renewFunc: func(ctx context.Context, h *hold) (bool, error) {
			return s.Renew(ctx, h.client.rdb, h.key, h.token, h.ttl)
		},
		reentrant: true,
	}
	return slices.Concat(
		l.reentryRequirements(),
		l.resendRequirements(),
		[]requirement{l.rejectedWriteRequirement()},
		l.deadlineRequirements(),
		[]requirement{
			{"A nested Acquire never joins another owner, even after a pause", l.nestsAtomically},
			{"A nested Acquire that fails leaves the other holds intact", l.keepsOuterHold},
		},
		l.renewRequirements(),
		[]requirement{
			{"Renew never shortens the TTL", l.renewKeepsLongerTTL},
			{"Renew returns false for a released hold, and changes nothing", l.renewsOnlyOwnHold},
		},
	)
}

func (l lock) reentryRequirements() []requirement {
	return slices.Concat(l.tokenRequirements(), []requirement{
		{"The owner can acquire the lock again", l.reenters},
		{"Only the last Release frees the lock", l.freesAfterLastRelease},
		{"A nested Acquire extends the TTL but never shortens it", l.keepsLongerTTL},
		{"A resent Acquire adds no hold, and leaves the right TTL", l.acquireIsIdempotent},
		{"A resent Acquire never shortens the TTL", l.resendKeepsLongerTTL},
		{"A resent Release removes no other hold", l.releaseIsIdempotent},
	}, l.atomicReleaseRequirements())
}

func (l lock) reenters(tr *trial) {
	tr.suspect("Acquire compares tokens instead of owners, refuses whenever the key exists, " +
		"or misreads a reply.")
	l.mustAcquire(tr, tr.a)
	l.acquire(tr, tr.a.newHold()).hintIfScript(returnTrap).expect(true, "the same owner holds the lock")
	l.acquire(tr, tr.b.newHold()).expect(false, "another owner holds the lock")
}

func (l lock) freesAfterLastRelease(tr *trial) {
	const holdMissing = "A nested Acquire does not add its hold beside the others. Or Release " +
		"removes more than its own hold, or misreads a reply."
	tr.suspect(holdMissing)
	first := l.mustAcquire(tr, tr.a)
	second := l.mustAcquire(tr, tr.a)
	third := l.mustAcquire(tr, tr.a)
	tr.sleep(ttl / 2)
	for _, h := range []*hold{first, third} {
		l.release(tr, h).hintIfScript(returnTrap).expect(true, "this hold had not been released yet")
		tr.suspectLastCall()
		l.acquire(tr, tr.b.newHold()).expect(false, "A has another hold")
		tr.suspect("Release changes the TTL, which the other holds rely on.")
		tr.expectTTL(tr.node, ttl/2)
		tr.suspect(holdMissing)
	}
	l.release(tr, second).expect(true, "this hold had not been released yet")
	tr.suspect("Something is left in the key: the owner, or a hold from a failed attempt.")
	tr.expectTTL(tr.node, 0)
	l.acquire(tr, tr.b.newHold()).expect(true, "A has released all three holds")
}

// In whole seconds, these two are equal.
const (
	outerTTL           = ttl + 400*time.Millisecond
	slightlyShorterTTL = ttl + 100*time.Millisecond
)

// holdFor gives A another hold.
func (l lock) holdFor(tr *trial, ttl time.Duration) *hold {
	h := tr.a.newHold()
	h.ttl = ttl
	tr.a.note("uses ttl " + ttl.String())
	l.acquire(tr, h).expect(true, "no other owner holds the lock")
	return h
}

func (l lock) keepsLongerTTL(tr *trial) {
	tr.suspect("The script sets the TTL always or only on a new key, or compares whole seconds. " +
		"Set it if PTTL is less than tonumber(ttl).")
	l.holdFor(tr, outerTTL)
	for _, nestedTTL := range []time.Duration{5 * time.Second, slightlyShorterTTL, 4 * ttl} {
		l.holdFor(tr, nestedTTL)
		tr.expectTTL(tr.node, max(outerTTL, nestedTTL))
	}
}

func (l lock) acquireIsIdempotent(tr *trial) {
	const countsHolds = "Acquire counts the holds, or treats HSET's 0 for an existing field as " +
		"busy. Store each hold's token."
	tr.suspect(countsHolds)
	start := time.Now()
	holds := []*hold{l.mustAcquire(tr, tr.a), l.mustAcquire(tr, tr.a)}
	for _, h := range holds {
		l.acquire(tr, h).expect(true, "it is a resend with the same token")
	}
	tr.expectTTLAfterResend(start)
	tr.suspect(countsHolds)
	for _, h := range holds {
		l.release(tr, h).expect(true, "this hold had not been released yet")
	}
	l.acquire(tr, tr.b.newHold()).expect(true, "A used only two tokens and has released both")
}

func (l lock) resendKeepsLongerTTL(tr *trial) {
	tr.suspect("When Acquire finds its own token, it resets the TTL, but another hold may need a " +
		"longer one. Set it only if PTTL is less than tonumber(ttl).")
	l.holdFor(tr, outerTTL)
	for _, nestedTTL := range []time.Duration{5 * time.Second, slightlyShorterTTL} {
		nested := l.holdFor(tr, nestedTTL)
		tr.a.note("resends with the same token")
		l.acquire(tr, nested).expect(true, "it is a resend with the same token")
		tr.expectTTL(tr.node, outerTTL)
	}
}

func (l lock) releaseIsIdempotent(tr *trial) {
	tr.suspect("Release counts down, or does not check that its own token is still there.")
	l.mustAcquire(tr, tr.a)
	nested := l.mustAcquire(tr, tr.a)
	l.release(tr, nested).expect(true, "this hold had not been released yet")
	l.release(tr, nested).expect(false, "this hold was already released")
	l.acquire(tr, tr.b.newHold()).expect(false, "A still has its outer hold")
}

func (l lock) nestsAtomically(tr *trial) {
	tr.suspect("Acquire checks the owner with one command, and adds the hold or extends the TTL " +
		"with another. Do all of it in one script.")
	l.mustAcquire(tr, tr.a)
	tr.a.PauseBefore(tr.faultTarget())
	nested := tr.a.newHold()
	nested.ttl = 4 * ttl
	paused := l.acquire(tr, nested)
	tr.node.Delete(key)
	next := l.mustAcquire(tr, tr.b)
	expiry := time.Now().Add(ttl)
	tr.a.Resume()
	paused.within(callTimeout)
	tr.expectTTL(tr.node, time.Until(expiry))
	l.release(tr, next).expect(true, "B holds the lock")
	tr.expectTTL(tr.node, 0)
}

func (l lock) keepsOuterHold(tr *trial) {
	tr.suspect("A cleanup after a late reply deletes the whole key, and not only its own hold.")
	outer := l.mustAcquire(tr, tr.a)
	tr.delayReplies(tr.a, roundTrip)
	nested := tr.a.newHold()
	nested.ttl = roundTrip / 2
	l.acquire(tr, nested).expectFailure("its deadline passed before the reply arrived")
	tr.sleep(time.Second)
	l.release(tr, outer).expect(true, "the outer hold had not been released")
}

func (l lock) renewsOnlyOwnHold(tr *trial) {
	tr.suspect("Release leaves the token in the key, or Renew does not look for it.")
	l.mustAcquire(tr, tr.a)
	nested := l.mustAcquire(tr, tr.a)
	l.release(tr, nested).expect(true, "this hold had not been released yet")
	tr.sleep(ttl / 2)
	l.renew(tr, nested).expect(false, "this hold was released")
	tr.expectTTL(tr.node, ttl/2)
}

func (l lock) renewKeepsLongerTTL(tr *trial) {
	tr.suspect("Renew sets the TTL always, compares whole seconds, or returns false when it need " +
		"not set it.")
	l.holdFor(tr, outerTTL)
	for _, nestedTTL := range []time.Duration{5 * time.Second, slightlyShorterTTL} {
		l.renew(tr, l.holdFor(tr, nestedTTL)).expect(true, "this hold has not been released")
		tr.expectTTL(tr.node, outerTTL)
	}
}
