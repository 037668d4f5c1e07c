package locktest

func reentry(tr *trial) {
	outer := tr.a.acquire()
	inner := tr.a.startReenter(outer)
	if !inner.acquired() {
		tr.fail(liveness, noReentry, "A is blocked by its own lock")
	}
	tr.a.release(inner)
	tr.b.expectBusy(tr.a, noReentry)
	tr.a.release(outer)
	tr.b.expectFree(noReentry)
}

// lostInnerReleaseReply has the client resend a release that must leave the outer hold in place.
func lostInnerReleaseReply(tr *trial) {
	inner := tr.a.startReenter(tr.a.acquire())
	if !inner.acquired() {
		return // reported by reentry
	}
	tr.a.LoseReply(tr.faultPoint(), 1)
	tr.a.release(inner)
	tr.faultFired.Store(len(tr.faults) > 0) // A lock that counts locally sends no command here.
	tr.b.expectBusy(tr.a, releasedTwice)
}

func lateReentry(tr *trial) {
	outer := tr.a.acquire()
	tr.a.dropRequests()
	tr.outlastTTL()
	tr.b.acquireExpired()
	tr.a.reconnect()
	if tr.a.startReenter(outer).acquired() {
		tr.fail(safety, localReentry, "A reenters the lock while B holds it")
	}
}
