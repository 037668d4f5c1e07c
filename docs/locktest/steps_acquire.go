package locktest

func mutualExclusion(tr *trial) {
	held := tr.a.acquire()
	tr.sleep(tr.ttl / 2) // long enough to expose a TTL in the wrong unit
	tr.b.expectBusy(tr.a)
	tr.a.release(held)
	tr.b.expectFree()
	// If the first refusal damages the holder's key, the second attempt succeeds.
	tr.a.expectBusy(tr.b)
	tr.c.expectBusy(tr.b)
}

func pauseDuringAcquire(tr *trial) {
	tr.a.PauseBefore(tr.faultPoint())
	attempt := tr.a.startAcquire(tr.a.tryLock)
	tr.awaitFault(attempt.done)
	overtaken := tr.b.tryAcquire()
	tr.a.Resume()
	if attempt.acquired() && overtaken {
		tr.fail(safety, "A acquires the lock while B holds it")
	}
}

func redisDown(tr *trial) {
	tr.redis.Crash()
	expectFailClosed(tr)
}

func redisRejectsCommands(tr *trial) {
	tr.redis.FailCommands("OOM command not allowed")
	expectFailClosed(tr)
}

func expectFailClosed(tr *trial) {
	if tr.a.startAcquire(tr.a.tryLock).acquired() {
		tr.fail(safety, "A acquires the lock although Redis has not stored it")
	}
}

func crashDuringAcquire(tr *trial) {
	tr.a.CrashAfter(tr.faultPoint())
	tr.awaitFault(tr.a.startAcquire(tr.a.tryLock).done)
	tr.outlastTTL()
	tr.b.expectFree()
}

func lostAcquireReply(tr *trial) {
	tr.a.LoseReply(tr.faultPoint(), 1)
	attempt := tr.a.startAcquire(tr.a.tryLock)
	tr.awaitFault(attempt.done)
	if attempt.acquired() {
		tr.b.expectBusy(tr.a)
		tr.a.release(attempt) // One release is not enough if the retry was counted as a reentry.
	}
	tr.b.expectFree()
}

func cancelledDuringAcquire(tr *trial) {
	tr.a.PauseAfter(tr.faultPoint())
	attempt := tr.a.startAcquire(tr.a.tryLock)
	tr.awaitFault(attempt.done)
	tr.a.cancelContext()
	tr.sleep(tr.tick() / 10)
	tr.a.Resume()
	if !attempt.acquired() {
		tr.b.expectFree()
	}
}

func reentry(tr *trial) {
	outer := tr.a.acquire()
	inner := tr.a.startAcquire(outer.lock.Reenter)
	if !inner.acquired() {
		tr.fail(liveness, "A is blocked by its own lock")
	}
	tr.a.release(inner)
	tr.b.expectBusy(tr.a)
	tr.a.release(outer)
	tr.b.expectFree()
}

func lateReentry(tr *trial) {
	outer := tr.a.acquire()
	tr.a.dropRequests()
	tr.outlastTTL()
	tr.b.acquire()
	tr.a.reconnect()
	if tr.a.startAcquire(outer.lock.Reenter).acquired() {
		tr.fail(safety, "A reenters the lock while B holds it")
	}
}
