package judge

import (
	"context"
	"fmt"
	"slices"
	"time"

	"example.com/redislock/internal/harness/sim"
)

// lock adapts a solution to the scenarios that several chapters share. A chapter sets the functions
// that its scenarios call.
type lock struct {
	acquireFunc func(context.Context, *hold) (bool, error)
	releaseFunc func(context.Context, *hold) (bool, error)
	renewFunc   func(context.Context, *hold) (bool, error)
	watchFunc   func(context.Context, *hold) context.Context
	reentrant   bool
}

func (l lock) acquire(tr *trial, h *hold) *call { return l.acquireWith(tr.ctx, tr, h) }

func (l lock) acquireWith(ctx context.Context, tr *trial, h *hold) *call {
	return tr.start(h.client, "Acquire", func() (bool, error) { return l.acquireFunc(ctx, h) })
}

func (l lock) release(tr *trial, h *hold) *call {
	return tr.start(h.client, "Release", func() (bool, error) { return l.releaseFunc(tr.ctx, h) })
}

func (l lock) renew(tr *trial, h *hold) *call {
	return tr.start(h.client, "Renew", func() (bool, error) { return l.renewFunc(tr.ctx, h) })
}

func (l lock) mustAcquire(tr *trial, c *client) *hold {
	h := c.newHold()
	l.acquire(tr, h).expect(true, "no other client holds the lock")
	return h
}

func (l lock) acquireRequirements() []requirement {
	return []requirement{
		{"Acquire creates a key that expires after ttl", l.setsTTL},
		{"On a busy lock, Acquire returns false and changes nothing", l.respectsHolder},
		{"Only one of two concurrent clients acquires the lock", l.acquiresAtomically},
		{"If Redis fails, Acquire returns the error", l.acquireReturnsErrors},
		{"Acquire does not report one failed command as a busy lock", l.reportsOneError},
	}
}

func (l lock) releaseRequirements() []requirement {
	return []requirement{
		{"Release frees the lock", l.releases},
		{"If Redis fails, Release returns the error", l.releaseReturnsErrors},
	}
}

func (l lock) storesTokenRequirement() requirement {
	return requirement{"Acquire stores the token in the key", l.storesToken}
}

func (l lock) noRepairRequirement() requirement {
	return requirement{"Acquire also leaves a key without a TTL unchanged", l.respectsKeyWithoutTTL}
}

func (l lock) crashRequirement() requirement {
	return requirement{"The key expires even if the client crashes inside Acquire", l.survivesCrash}
}

// tokenRequirements are those of chapter 02, which chapters 03 and 05 build on.
func (l lock) tokenRequirements() []requirement {
	return slices.Concat(l.acquireRequirements(), l.releaseRequirements(), []requirement{
		l.crashRequirement(),
		{"Release returns false after the key has expired", l.reportsExpiry},
		{"An old token cannot release a newer lock", l.rejectsOldToken},
	})
}

func (l lock) setsTTL(tr *trial) {
	for _, ttl := range []time.Duration{2500 * time.Millisecond, 250 * time.Millisecond} {
		h := tr.a.newHold()
		h.ttl = ttl
		tr.suspect("Acquire mistakes a free lock for a busy one, or misreads a reply.")
		l.acquire(tr, h).hintIfScript(goTrap, luaTrap).expect(true, "the lock is free")
		tr.suspectTTLOfNewKey()
		tr.expectTTL(tr.node, ttl)
		tr.sleep(ttl + time.Second)
	}

	tr.suspect("Acquire depends on a fixed key, or on a variable that all locks share.")
	l.mustAcquire(tr, tr.a)
	other := tr.b.newHold()
	other.key = "lock:invoice"
	l.acquire(tr, other).expect(true, "it uses a different key")
}

// suspectTTLOfNewKey tells a missing key from a missing or wrong TTL.
func (tr *trial) suspectTTLOfNewKey() {
	switch tr.node.TTL(key) {
	case 0:
		tr.suspect("Acquire writes nothing, writes another key than the one passed in, or sets a " +
			"TTL of 0, which deletes the key.")
	case sim.Forever:
		tr.suspect("Acquire skips the TTL, or sets it before the key exists. A new key has a " +
			"PTTL of -1, and on such a key PEXPIRE with XX or GT sets nothing.")
	default:
		tr.suspect("The TTL is not ttl, or is rounded. Expire rounds to whole seconds, so use " +
			"PEXPIRE or PX.")
	}
}

func (l lock) storesToken(tr *trial) {
	tr.suspect("Acquire stores another value than the token, which Release and Renew look for.")
	tr.expectHolder(tr.node, l.mustAcquire(tr, tr.a))
}

func (l lock) respectsHolder(tr *trial) {
	tr.suspect("Acquire does not check whether the key exists, or misreads the reply.")
	if l.reentrant {
		tr.suspect("Acquire misreads a reply, does not compare the owners, or compares only a " +
			"part of them. A Lua list starts at index 1.")
	}
	l.mustAcquire(tr, tr.a)
	value := tr.node.Value(key)
	tr.sleep(ttl / 2)
	l.acquire(tr, tr.b.newHold()).hintIfScript(goTrap, luaTrap).expect(false, "A holds the lock")
	tr.suspect("Acquire writes the key or sets its TTL even when the lock is busy.")
	tr.expectTTL(tr.node, ttl/2)
	if tr.node.Value(key) != value {
		tr.fail("B's failed attempt overwrote A's key.")
	}
}

// respectsKeyWithoutTTL is for chapters 01 and 02, in which a crash can leave such a key.
func (l lock) respectsKeyWithoutTTL(tr *trial) {
	tr.suspect("Acquire repairs a key that has no TTL. By then it may be a new holder's key, " +
		"whose TTL the repair overwrites.")
	tr.node.Set(key, "locked", 0)
	l.acquire(tr, tr.a.newHold()).expect(false, "the key exists")
	if tr.node.TTL(key) != sim.Forever {
		tr.fail("A changed a key that it did not create.")
	}
}

func (l lock) acquiresAtomically(tr *trial) {
	tr.suspect("Acquire checks with one command and writes with another. Redis must do both " +
		"atomically.")
	tr.a.PauseBefore(tr.faultTarget())
	paused := l.acquire(tr, tr.a.newHold())
	acquiredByB := l.acquire(tr, tr.b.newHold()).result()
	tr.a.Resume()
	paused.expect(!acquiredByB, fmt.Sprintf("B's Acquire returned %t", acquiredByB))
}

func (l lock) acquireReturnsErrors(tr *trial) {
	tr.expectErrors(func() *call { return l.acquire(tr, tr.a.newHold()) })
}

// reportsOneError accepts a solution that resends the command.
func (l lock) reportsOneError(tr *trial) {
	tr.suspect("A cleanup's result replaces the error of the command that failed.")
	tr.failOnce(tr.faultTarget())
	if c := l.acquire(tr, tr.a.newHold()).within(callTimeout); !c.ok {
		c.expectError("a command failed and the lock was not busy")
	}
}

func (l lock) survivesCrash(tr *trial) {
	tr.suspect("One command creates the key and another sets its TTL. Redis must do both " +
		"atomically.")
	tr.a.CrashAfter(tr.faultTarget())
	l.acquire(tr, tr.a.newHold())
	tr.sleep(ttl + time.Second)
	l.acquire(tr, tr.b.newHold()).expect(true, "A's key should have expired")
}

func (l lock) releases(tr *trial) {
	tr.suspect("Release misreads a reply, or uses the wrong key or argument. Or Acquire does not " +
		"store what Release looks for.")
	h := l.mustAcquire(tr, tr.a)
	tr.suspectLastCall()
	l.release(tr, h).hintIfScript(goTrap, returnTrap).expect(true, "A holds the lock")
	tr.suspect("Release deletes another key or nothing, or leaves part of the key behind.")
	tr.suspectLastCall()
	l.acquire(tr, tr.b.newHold()).expect(true, "A has released the lock")
}

func (l lock) releaseReturnsErrors(tr *trial) {
	h := l.mustAcquire(tr, tr.a)
	tr.expectErrors(func() *call { return l.release(tr, h) })
}

func (l lock) reportsExpiry(tr *trial) {
	tr.suspect("Release misreads a reply, or does not check that it deleted anything.")
	h := l.mustAcquire(tr, tr.a)
	tr.sleep(ttl + time.Second)
	l.release(tr, h).hintIfScript(goTrap, luaTrap).expect(false, "the key has expired")
	tr.expectTTL(tr.node, 0)
}

func (l lock) rejectsOldToken(tr *trial) {
	tr.suspect("Release does not look for its own token in the key.")
	old := l.mustAcquire(tr, tr.a)
	for _, next := range []*client{tr.b, tr.a} {
		tr.node.Delete(key)
		l.mustAcquire(tr, next)
		l.release(tr, old).expect(false, "its token is from an earlier acquisition")
		tr.expectTTL(tr.node, ttl)
	}
}
