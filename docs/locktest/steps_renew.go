package locktest

import "time"

func lateExtend(tr *trial) {
	held := tr.a.acquire()
	if err := tr.a.startExtend(held, tr.ttl).result(); err != nil {
		tr.abort("A cannot extend a lock that it holds: " + err.Error())
	}
	tr.a.PauseBefore(tr.faultPoint())
	extend := tr.a.startExtend(held, tr.ttl)
	tr.awaitFault(extend.done)
	expectNoForeignRenewal(tr)
	// At a later position, the key may have been extended before the pause.
	if extend.result() == nil && tr.position == 1 {
		tr.fail(safety, "A's Extend reported success while B held the lock")
	}
}

func lateRenewal(tr *trial) {
	tr.a.acquire()
	tr.a.PauseBefore(tr.faultPoint())
	tr.awaitBackgroundFault()
	expectNoForeignRenewal(tr)
}

// expectNoForeignRenewal resumes a paused A while B holds the lock. B has crashed by then, so its
// key outlives the TTL only if A renews it.
func expectNoForeignRenewal(tr *trial) {
	tr.outlastTTL()
	tr.b.acquire()
	tr.b.Crash()
	tr.sleep(tr.ttl / 2)
	tr.a.Resume()
	tr.sleep(tr.ttl * 2 / 3)
	if !tr.c.tryAcquire() {
		tr.fail(safety, "A renewed a key that belonged to B")
	}
}

func extendWithNegativeTTL(tr *trial) {
	held := tr.a.acquire()
	if tr.a.startExtend(held, -time.Second).result() == nil {
		tr.b.expectBusy(tr.a)
	}
}

func workOutlivesTTL(tr *trial) {
	tr.a.acquire()
	for range 3 {
		tr.sleep(tr.ttl)
		tr.b.expectBusy(tr.a)
	}
}

func watchdogReuse(tr *trial) {
	tokenReuse(tr)
	tr.outlastTTL()
	tr.b.expectBusy(tr.a)
}

func lostKey(tr *trial) {
	held := tr.a.acquire()
	if tr.a.awaitLoss(held, tr.ttl/2) {
		tr.abort("Lock.Lost is closed although A holds the lock and nothing has failed")
	}
	tr.mustTakeOver(tr.b)
	if !tr.a.awaitLoss(held, tr.ttl) {
		tr.a.note("keeps working")
		tr.fail(safety, "a full TTL after losing its key, A has not been told")
	}
}

func partitionedHolder(tr *trial) {
	held := tr.a.acquire()
	tr.sleep(tr.ttl * 2 / 5)
	tr.a.dropRequests()
	expectLossBeforeExpiry(tr, held)
}

// slowReply delays the reply to an acquire or a renewal, and lets no later command through.
func slowReply(tr *trial) {
	tr.a.PauseAfter(tr.faultPoint())
	attempt := tr.a.startAcquire(tr.a.tryLock)
	tr.awaitBackgroundFault()
	tr.sleep(2 * tr.tick())
	tr.a.dropRequests()
	tr.a.Resume()
	if attempt.acquired() {
		expectLossBeforeExpiry(tr, attempt)
	}
}

// expectLossBeforeExpiry has B try the lock at the instant when A is told to stop.
func expectLossBeforeExpiry(tr *trial, held *attempt) {
	if !tr.a.awaitLoss(held, 2*tr.ttl) {
		tr.b.acquire()
		tr.fail(safety, "B acquires the lock, and A has not been told to stop")
	}
	told := time.Now()
	// If B retries for a while, it may rightly succeed at a later instant.
	if tr.b.startAcquire(tr.b.tryLock).acquired() && time.Since(told) == 0 {
		tr.fail(safety, "A's key had already expired when A was told to stop")
	}
}
