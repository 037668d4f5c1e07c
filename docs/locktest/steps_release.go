package locktest

func lateRelease(tr *trial) {
	stale := tr.a.acquire()
	value := tr.storedValue()
	tr.mustTakeOver(tr.b)
	ifAcquired := uncheckedRelease
	if value != "" && value == tr.storedValue() {
		ifAcquired = constantToken
	}
	tr.a.release(stale)
	tr.c.expectBusy(tr.b, ifAcquired)
}

// startLateRelease leaves A frozen before the release's first command, if it sends one.
func startLateRelease(tr *trial) *call {
	stale := tr.a.acquire()
	tr.mustTakeOver(tr.b)
	tr.a.Freeze()
	return tr.a.startUnlock(tr.a.ctx, stale)
}

// rejectedLateRelease is a late release whose first command gets an error.
func rejectedLateRelease(tr *trial) {
	release := startRejectedLateRelease(tr)
	tr.a.Resume()
	tr.a.awaitRelease(release)
	tr.c.expectBusy(tr.b, fallbackDelete)
}

// startRejectedLateRelease leaves A paused before it sees the error.
func startRejectedLateRelease(tr *trial) *call {
	stale := tr.a.acquire()
	tr.mustTakeOver(tr.b)
	tr.a.PauseAfter(tr.faultPoint())
	tr.redis.FailCommands(outage)
	release := tr.a.startUnlock(tr.a.ctx, stale)
	tr.redis.Recover()
	return release
}

// tokenReuse is a late release in which both holders are in the same process. They even run on the
// same goroutine, as two jobs of a worker do, unless that could make them one reentrant owner.
func tokenReuse(tr *trial) {
	stale := tr.a.acquire()
	worker := stale.caller
	if tr.adapter.Reentrant {
		worker = tr.newCaller()
	}
	if !tr.takeOver(tr.a, worker).acquired() {
		tr.b.acquireExpired() // proves that the refusal was local
		const reason = "the lock allows only one acquisition at a time in each process"
		tr.stop(finding{severity: notRun, evidence: reason})
	}
	tr.a.release(stale)
	tr.b.expectBusy(tr.a, sharedToken)
}

// secondCaller checks that a refused attempt does not disturb a holder in the same process.
func secondCaller(tr *trial) {
	held := tr.a.acquire()
	if tr.a.tryAcquire() {
		tr.fail(safety, sharedOwner, "two callers in A hold the lock")
	}
	tr.a.release(held)
	tr.b.expectFree(sharedToken)
}

func pauseDuringRelease(tr *trial) {
	release := startOvertakenRelease(tr)
	tr.a.Resume()
	tr.a.awaitRelease(release)
	tr.c.expectBusy(tr.b, releaseRace)
}

// startOvertakenRelease leaves A paused in its release, and B holding the lock.
func startOvertakenRelease(tr *trial) *call {
	held := tr.a.acquire()
	tr.a.PauseBefore(tr.faultPoint())
	release := tr.a.startRelease(held)
	tr.awaitFaultIn(release)
	if tr.adapter.Renews {
		// The takeover below is a clock jump, so wait here for the release to time out. A longer
		// pause would include a renewal, and stall a lock that has one mutex for both.
		tr.sleep(tr.ttl / 5)
	}
	tr.mustTakeOver(tr.b)
	return release
}

// lostReleaseReply lets B acquire the lock between A's release and go-redis's retry of it.
func lostReleaseReply(tr *trial) {
	held := tr.a.acquire()
	tr.a.LoseReply(tr.faultPoint(), 1)
	tr.a.PauseAfter(tr.faultPoint())
	release := tr.a.startRelease(held)
	tr.awaitFaultIn(release)
	deleted := tr.b.tryAcquire() // false if the fault hit a command before the delete
	tr.a.Resume()
	tr.a.awaitRelease(release)
	if deleted {
		tr.c.expectBusy(tr.b, resentRelease)
	}
}

// failedRelease rejects A's release. A has left all the same, so its key must expire.
func failedRelease(tr *trial) {
	rejectRelease(tr, tr.a.acquire())
	tr.expectFreeAfterTTL(watchdogSurvives)
}

// failedReleaseAfterRefusal checks that a client that did not get the lock does not renew it.
func failedReleaseAfterRefusal(tr *trial) {
	held := tr.a.acquire()
	tr.c.expectBusy(tr.a, notExclusive)
	rejectRelease(tr, held)
	tr.expectFreeAfterTTL(loserRenews)
}

func rejectRelease(tr *trial, held *attempt) {
	tr.redis.FailCommands(outage)
	release := tr.a.startRelease(held)
	tr.redis.Recover()
	tr.a.awaitRelease(release)
}

// outage is an error that no client retries by itself.
const outage = "ERR unavailable"

// scriptCacheLost empties the cache that EVALSHA relies on, as a restart or a failover does.
func scriptCacheLost(tr *trial) {
	held := tr.a.acquire()
	tr.redis.FlushScripts()
	tr.a.release(held)
	tr.b.expectFree(scriptNotLoaded)
}

func cancelledBeforeRelease(tr *trial) {
	held := tr.a.acquire()
	tr.a.cancelContext()
	tr.a.release(held)
	tr.expectFreeAtOnce(cancelledRelease, watchdogSurvives)
}
