package locktest

import "time"

func lostKey(tr *trial) {
	held := tr.a.acquire()
	if tr.a.awaitLoss(held, tr.ttl/2) {
		tr.abort("Lock.Lost is closed although A holds the lock and nothing has failed")
	}
	takeOverAtOnce(tr)
	if !tr.a.awaitLoss(held, tr.ttl) {
		tr.a.note("keeps working")
		tr.fail(safety, silentLoss, "a full TTL after losing its key, A has not been told")
	}
}

// lostKeyFreeAgain lets B release before A's next renewal, which then finds no key.
func lostKeyFreeAgain(tr *trial) {
	held := tr.a.acquire()
	next := takeOverAtOnce(tr)
	release := tr.b.startUnlock(tr.b.ctx, next) // startRelease would first let time pass
	tr.b.awaitRelease(release)
	if !tr.a.awaitLoss(held, tr.ttl) {
		tr.a.note("keeps working")
		tr.fail(safety, recreatedKey, "B has held the lock in the meantime, and A has not been told")
	}
}

// takeOverAtOnce lets A's key vanish and B acquire before a renewal can recreate the key.
func takeOverAtOnce(tr *trial) *attempt {
	tr.sleep(tr.ttl / 97) // an unlikely instant for a renewal
	tr.redis.JumpClock(2 * tr.ttl)
	next := tr.b.startAcquire()
	tr.b.requireExpired(next)
	return next
}

func partitionedHolder(tr *trial) {
	if tr.hasSlowClient() {
		tr.a.note("has a ReadTimeout of " + tr.ttl.String())
	}
	held := tr.a.acquire()
	tr.sleep(tr.ttl * 2 / 5)
	tr.a.dropRequests()
	expectLossBeforeExpiry(tr, held, noDeadline)
}

// slowReply delays the reply to an acquire or a renewal, and lets no later command through.
func slowReply(tr *trial) {
	tr.a.PauseAfter(tr.faultPoint())
	attempt := tr.a.startAcquire()
	tr.awaitBackgroundFault()
	tr.sleep(2 * tr.tick())
	tr.a.dropRequests()
	tr.a.Resume()
	// Without a read timeout, an acquire of several commands blocks in the partition.
	if !attempt.blocks() && attempt.acquired() {
		expectLossBeforeExpiry(tr, attempt, lateDeadline)
	}
}

// expectLossBeforeExpiry has B try the lock at the instant when A is told to stop.
func expectLossBeforeExpiry(tr *trial, held *attempt, c cause) {
	if !tr.a.awaitLoss(held, 2*tr.ttl) {
		tr.b.acquireExpired()
		tr.fail(safety, c, "B acquires the lock, and A has not been told to stop")
	}
	told := time.Now()
	// If B retries for a while, it may rightly succeed at a later instant.
	if tr.b.startAcquire().acquired() && time.Since(told) == 0 {
		tr.fail(safety, c, "A's key had already expired when A was told to stop")
	}
}
