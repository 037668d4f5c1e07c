package judge

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"
)

// Lock03 is a lock whose release is atomic.
type Lock03 struct {
	Acquire func(ctx context.Context, rdb redis.UniversalClient, key, token string,
		ttl time.Duration) (bool, error)
	Release func(ctx context.Context, rdb redis.UniversalClient, key, token string) (bool, error)
}

func (s Lock03) requirements() []requirement { return s.lock().safeReleaseRequirements() }

func (s Lock03) lock() lock {
	return lock{
		acquireFunc: func(ctx context.Context, h *hold) (bool, error) {
			return s.Acquire(ctx, h.client.rdb, h.key, h.token, h.ttl)
		},
		releaseFunc: func(ctx context.Context, h *hold) (bool, error) {
			return s.Release(ctx, h.client.rdb, h.key, h.token)
		},
	}
}

func (l lock) safeReleaseRequirements() []requirement {
	return slices.Concat(
		l.tokenRequirements(),
		l.atomicReleaseRequirements(),
		l.resendRequirements(),
		[]requirement{l.rejectedWriteRequirement()},
	)
}

func (l lock) rejectedWriteRequirement() requirement {
	return requirement{"Acquire fails if Redis rejects a write in its script", func(tr *trial) {
		tr.expectRejectedWrite(func() *call { return l.acquire(tr, tr.a.newHold()) })
	}}
}

func (l lock) atomicReleaseRequirements() []requirement {
	return []requirement{
		{"Release never deletes another client's key, even after a pause", l.releasesAtomically},
		{"Release stays atomic after a command has failed", l.releasesAtomicallyAfterError},
	}
}

func (l lock) resendRequirements() []requirement {
	return []requirement{
		{"Acquire succeeds when a lost reply causes a resend, and leaves the right TTL",
			l.survivesLostReply},
		{"If Redis fails after a lost reply, Acquire returns the error", l.resendReturnsErrors},
		{"A resent Acquire never changes another client's key", l.resendsAtomically},
	}
}

func (l lock) releasesAtomically(tr *trial) {
	tr.suspect("Release checks with one command and deletes with another. Do both in one script.")
	h := l.mustAcquire(tr, tr.a)
	tr.a.PauseBefore(tr.faultTarget())
	paused := l.release(tr, h)
	keyLeft := tr.node.TTL(key) != 0
	l.overtakePausedRelease(tr, paused)
	paused.result()
	if keyLeft {
		tr.suspect("Release ignores the reply of the command that deletes.")
		paused.expect(false, "its key expired during the pause")
	}
}

func (l lock) releasesAtomicallyAfterError(tr *trial) {
	tr.suspect("Release falls back to separate commands. Return the error instead.")
	h := l.mustAcquire(tr, tr.a)
	tr.failOnce(anyCommand)
	tr.a.PauseBefore(tr.faultTarget())
	l.overtakePausedRelease(tr, l.release(tr, h))
}

// overtakePausedRelease lets A's key expire and B acquire the lock while A is paused in Release.
func (l lock) overtakePausedRelease(tr *trial, paused *call) {
	tr.sleep(ttl + time.Second)
	next := l.mustAcquire(tr, tr.b)
	tr.stepThroughRelease(paused)
	l.release(tr, next).expect(true, "B holds the lock")
}

// stepThroughRelease resumes A's Release one command at a time, and checks B's key after each.
// It continues after Release has returned, which may leave work in the background.
func (tr *trial) stepThroughRelease(release *call) {
	value := tr.node.Value(key)
	disturbed := false
	for deadline := time.Now().Add(callTimeout); time.Now().Before(deadline); {
		minTTL := tr.node.TTL(key) - time.Second // A script may rewrite the key, and round its TTL.
		pausedAgain := tr.a.step()
		if tr.node.Value(key) != value || tr.node.TTL(key) < minTTL {
			disturbed = true
		}
		select {
		case <-pausedAgain:
		case <-time.After(time.Until(deadline)):
		}
	}
	release.within(callTimeout)
	if tr.node.TTL(key) == 0 {
		tr.fail("A's Release deleted B's key.")
	}
	if disturbed {
		tr.suspect("Release deletes or changes another client's key. Restoring the key is too " +
			"late, because the lock may be lost by then. Compare and delete in one script.")
		tr.fail("B's key was missing or changed during A's Release.")
	}
}

func (l lock) survivesLostReply(tr *trial) {
	tr.suspect("go-redis resends the command, and NX then finds the client's own key. Treat a " +
		"key that holds your token as success.")
	start := time.Now()
	if l.acquireWithLostReply(tr, tr.a.newHold()) {
		tr.expectTTLAfterResend(start)
	}
}

// expectTTLAfterResend accepts a TTL that began at any time since start, because a resend may leave
// the TTL alone or reset it.
func (tr *trial) expectTTLAfterResend(start time.Time) {
	tr.suspect("When Acquire finds its own token, it sets a wrong TTL, or rewrites the key " +
		"without one. A resend can leave the key as it is.")
	if left := tr.node.TTL(key); ttl-time.Since(start) <= left && left <= ttl {
		return
	}
	tr.expectTTL(tr.node, ttl) // allows for rounding, and describes any other difference
}

// acquireWithLostReply reports whether go-redis resent the command. Inside WATCH it cannot, and
// the connection's error is then the right result.
func (l lock) acquireWithLostReply(tr *trial, h *hold) (resent bool) {
	h.client.LoseReply(tr.faultTarget(), 1)
	c := l.acquire(tr, h).within(callTimeout)
	if !c.ok && errors.Is(c.err, io.EOF) {
		return false
	}
	c.expect(true, "the key that its resend found is its own")
	return true
}

// acquireAndPauseInResend loses the first reply, and pauses A at the fault position.
func (l lock) acquireAndPauseInResend(tr *trial) *call {
	tr.a.LoseReply(anyCommand, 1)
	tr.a.PauseBefore(tr.faultTarget())
	c := l.acquire(tr, tr.a.newHold())
	tr.sleep(time.Second) // longer than go-redis's backoff
	return c
}

func (l lock) resendReturnsErrors(tr *trial) {
	tr.suspect("The error of the command that looks for the token is dropped, for example by Val.")
	paused := l.acquireAndPauseInResend(tr)
	if !tr.faultFired.Load() {
		return
	}
	tr.node.FailCommands(outageReply)
	tr.a.Resume()
	paused.expectError("Redis replied with an error")
}

func (l lock) resendsAtomically(tr *trial) {
	tr.suspect("Acquire finds its token with one command, and sets the TTL with another.")
	paused := l.acquireAndPauseInResend(tr)
	tr.node.Delete(key)
	l.mustAcquire(tr, tr.b)
	expiry := time.Now().Add(ttl)
	tr.sleep(ttl / 2)
	tr.a.Resume()
	paused.within(callTimeout)
	tr.expectTTL(tr.node, time.Until(expiry))
}
