package judge

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// Lock04 is a lock with a watchdog.
type Lock04 struct {
	Acquire func(ctx context.Context, rdb redis.UniversalClient, key, token string,
		ttl time.Duration) (time.Time, bool, error)
	Renew func(ctx context.Context, rdb redis.UniversalClient, key, token string,
		ttl time.Duration) (bool, error)
	Watch func(ctx context.Context, rdb redis.UniversalClient, key, token string,
		deadline time.Time, ttl time.Duration) context.Context
	ErrLost error
}

func (s Lock04) requirements() []requirement {
	l := lock{
		acquireFunc: func(ctx context.Context, h *hold) (acquired bool, err error) {
			h.deadline, acquired, err = s.Acquire(ctx, h.client.rdb, h.key, h.token, h.ttl)
			return acquired, err
		},
		renewFunc: func(ctx context.Context, h *hold) (bool, error) {
			return s.Renew(ctx, h.client.rdb, h.key, h.token, h.ttl)
		},
		watchFunc: func(ctx context.Context, h *hold) context.Context {
			return s.Watch(ctx, h.client.rdb, h.key, h.token, h.deadline, h.ttl)
		},
	}
	return slices.Concat(
		l.acquireRequirements(),
		[]requirement{l.storesTokenRequirement(), l.crashRequirement()},
		l.resendRequirements(),
		[]requirement{l.rejectedWriteRequirement()},
		l.deadlineRequirements(),
		l.renewRequirements(),
		l.watchRequirements(),
		[]requirement{
			{"Watch cancels at least 1% of ttl before the key can expire", l.keepsMargin},
			{"After a failed renewal, the deadline counts from the next send", l.countsFromNextSend},
			{"Watch gives ErrLost as the cause of a loss", l.cancelsWith(s.ErrLost)},
			{"Watch stops renewing after a loss", l.stopsAfterLoss},
		},
	)
}

func (l lock) deadlineRequirements() []requirement {
	return []requirement{
		{"The deadline is at least 1% of ttl before the key can expire", l.computesDeadline},
		{"After the deadline, Acquire returns false and an error", l.rejectsLateReply},
	}
}

func (l lock) renewRequirements() []requirement {
	return []requirement{
		{"Renew resets the holder's TTL to ttl", l.resetsTTL},
		{"Renew returns false for an expired key, and creates none", l.renewReportsExpiry},
		{"Renew returns false for another client's key, and leaves it", l.renewRespectsHolder},
		{"Renew never extends another client's lock, even after a pause", l.renewsAtomically},
		{"If Redis fails, Renew returns the error", l.renewReturnsErrors},
		{"Renew fails if Redis rejects a write in its script", l.renewNoticesRejectedWrite},
	}
}

// roundTrip is slow, but within the time that a quorum lock waits for a node.
const roundTrip = 100 * time.Millisecond

func (l lock) computesDeadline(tr *trial) {
	tr.hideScripts = true
	tr.suspect("The deadline counts from the reply, or has no margin. Note the time before you " +
		"send, and add ttl minus at least 1%.")
	tr.delayReplies(tr.a, roundTrip)
	h := l.mustAcquire(tr, tr.a)
	tr.expectDeadline(h)
	margin := (tr.node.TTL(key) - time.Until(h.deadline)).Round(time.Millisecond)
	if margin < 0 {
		tr.fail("The deadline is %v after the key expires.", -margin)
	}
	if margin < ttl/100 {
		tr.fail("The deadline is %v before the key expires; want at least %v, 1%% of the TTL.",
			margin, ttl/100)
	}
	if margin > ttl/2 {
		tr.suspect("The margin is too large, or ttl is added in the wrong unit or not at all.")
		tr.fail("The deadline leaves the holder less than half of the TTL.")
	}
}

func (tr *trial) expectDeadline(h *hold) {
	if h.deadline.IsZero() {
		tr.suspect("Acquire does not return the deadline that it computed.")
		tr.fail("The deadline is the zero time.")
	}
}

func (l lock) rejectsLateReply(tr *trial) {
	tr.hideScripts = true
	tr.suspect("Acquire counts the deadline from the reply, does not check it after the reply, " +
		"reports a late reply as busy, or overwrites errLateReply with a cleanup's result.")
	tr.delayReplies(tr.a, roundTrip)
	h := tr.a.newHold()
	h.ttl = roundTrip + time.Millisecond // The key outlives the reply, but the deadline does not.
	const reason = "less than 1% of the TTL was left when the reply arrived"
	late := l.acquire(tr, h)
	late.expectFailure(reason)
	late.expectError(reason)
	if strings.Contains(late.err.Error(), "lock busy") { // the skeleton's ErrBusy
		tr.fail("A's Acquire returned ErrBusy, but no other client holds the lock.")
	}
}

// expectUnchanged checks that a renewal has left the key's value as it was.
func (tr *trial) expectUnchanged(value string) {
	if tr.node.Value(key) != value {
		tr.fail("A's Renew changed the key's value.")
	}
}

func (l lock) resetsTTL(tr *trial) {
	tr.suspect("Renew does not find its token, does not set the TTL, or misreads a reply.")
	h := l.mustAcquire(tr, tr.a)
	value := tr.node.Value(key)
	tr.sleep(ttl / 2)
	h.ttl = 40500 * time.Millisecond
	l.renew(tr, h).hintIfScript(goTrap, returnTrap).expect(true, "A holds the lock")
	tr.suspect("Renew rewrites the key, or does not run PEXPIRE with ttl.Milliseconds().")
	tr.expectTTL(tr.node, h.ttl)
	tr.expectUnchanged(value)
}

func (l lock) renewNoticesRejectedWrite(tr *trial) {
	h := l.mustAcquire(tr, tr.a)
	tr.sleep(ttl / 2)
	tr.expectRejectedWrite(func() *call { return l.renew(tr, h) })
}

func (l lock) renewReportsExpiry(tr *trial) {
	tr.suspect("Renew misreads a reply, or does not check for its token. Or it creates the key.")
	h := l.mustAcquire(tr, tr.a)
	tr.sleep(ttl + time.Second)
	l.renew(tr, h).hintIfScript(goTrap, luaTrap).expect(false, "the key has expired")
	tr.expectTTL(tr.node, 0)
}

func (l lock) renewRespectsHolder(tr *trial) {
	tr.suspect("Renew checks that the key exists, but not that it holds the token.")
	old := l.mustAcquire(tr, tr.a)
	tr.sleep(ttl + time.Second)
	l.mustAcquire(tr, tr.b)
	value := tr.node.Value(key)
	tr.sleep(ttl / 2)
	l.renew(tr, old).expect(false, "B holds the lock")
	tr.suspect("Renew changes the key before it checks the token.")
	tr.expectUnchanged(value)
	tr.expectTTL(tr.node, ttl/2)
}

func (l lock) renewsAtomically(tr *trial) {
	tr.suspect("Renew checks with one command and renews with another. Do both in one script.")
	old := l.mustAcquire(tr, tr.a)
	tr.a.PauseBefore(tr.faultTarget())
	paused := l.renew(tr, old)
	tr.sleep(ttl + time.Second)
	l.mustAcquire(tr, tr.b)
	value := tr.node.Value(key)
	tr.sleep(ttl / 2)
	tr.a.Resume()
	paused.result()
	tr.expectUnchanged(value)
	if tr.node.TTL(key) > ttl/2 {
		tr.fail("A's Renew extended B's lock.")
	}
}

func (l lock) renewReturnsErrors(tr *trial) {
	h := l.mustAcquire(tr, tr.a)
	tr.expectErrors(func() *call { return l.renew(tr, h) })
}
