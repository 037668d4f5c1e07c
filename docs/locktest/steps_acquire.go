package locktest

import "example.com/redislock/internal/harness/sim"

func mutualExclusion(tr *trial) {
	sentByOthers := tr.b.link.sent() + tr.c.link.sent()
	held := tr.a.acquire()
	if held.local && tr.b.link.sent()+tr.c.link.sent() > sentByOthers {
		tr.abort(sharedClient) // the client of the last call of New
	}
	sent := tr.a.link.sent()
	tr.sleep(tr.ttl / 2) // long enough to expose a TTL in the wrong unit
	renewed := tr.a.link.sent() > sent
	tr.b.expectBusy(tr.a, whyNotExclusive(tr, held, renewed))
	tr.a.release(held)
	tr.b.expectFree(ineffectiveRelease)
	if held.local {
		tr.abort("the lock sends its commands through neither Env.Redis nor Env.Dial")
	}
	if tr.b.link.sent() == 0 {
		tr.abort(sharedClient) // the client of the first call of New
	}
	tr.a.expectBusy(tr.b, notExclusive)
	tr.c.expectBusy(tr.b, refusalDeletes)
}

const sharedClient = "the simulated processes share one client\n" +
	"If it is in a global variable, assign it at the start of every call, not in Adapter.New."

// whyNotExclusive returns the likely cause if another client can acquire A's lock now.
func whyNotExclusive(tr *trial, held *attempt, renewed bool) cause {
	keyIsGone := tr.happened(func(e sim.Event) bool { return e.Before == "A" && e.After == "" })
	switch {
	case held.local:
		return noCommand
	case keyIsGone && renewed:
		return noRenewal
	case keyIsGone:
		return ttlTooShort
	}
	return notExclusive
}

func pauseDuringAcquire(tr *trial) {
	tr.a.PauseBefore(tr.faultPoint())
	attempt := tr.a.startAcquire()
	tr.awaitFaultIn(attempt.call)
	overtaken := tr.b.tryAcquire()
	tr.a.Resume()
	if attempt.acquired() && overtaken {
		tr.fail(safety, acquireRace, "A acquires the lock while B holds it")
	}
}

// pauseDuringTakeover is the same race for a crashed holder's lock. A lock that stores its deadline
// in the value has separate code for that.
func pauseDuringTakeover(tr *trial) {
	tr.c.acquire()
	tr.c.Crash()
	tr.outlastTTL()
	pauseDuringAcquire(tr)
}

func redisDown(tr *trial) {
	tr.redis.Crash()
	defer tr.redis.Restart()
	expectFailClosed(tr)
}

// downAtStart starts A again while Redis is down. A may refuse to start, panic or wait for Redis.
// It only must not acquire the lock.
func downAtStart(tr *trial) {
	tr.redis.Crash()
	tr.a.note("starts")
	failedBefore := tr.t.Failed()
	started := tr.a.startBoot().await() == "" && tr.a.tryLock != nil
	if tr.t.Failed() && !failedBefore {
		tr.abort("Adapter.New failed the test because Redis is down; return nil instead")
	}
	if started {
		if attempt := tr.a.startAcquire(); attempt.await() == "" && attempt.acquired() {
			tr.fail(safety, startsWithoutLock, notStored)
		}
	}
	// Conclude now, so that goroutines leaked by a failed start do not count against the lock.
	tr.conclude(finding{severity: passed})
}

func redisRejectsCommands(tr *trial) {
	tr.redis.FailCommands("OOM command not allowed")
	defer tr.redis.Recover()
	expectFailClosed(tr)
}

// writeRejected is the reply to every write after a failed snapshot.
const writeRejected = "MISCONF cannot write"

// redisRejectsScriptWrites does not affect a lock that acquires without a script, so A may succeed.
func redisRejectsScriptWrites(tr *trial) {
	tr.redis.FailScriptWrites(writeRejected)
	attempt := tr.a.startAcquire()
	tr.redis.Recover()
	if attempt.acquired() {
		tr.b.expectBusy(tr.a, acquireIgnoresPcall)
	}
}

const notStored = "A acquires the lock although Redis has not stored it"

func expectFailClosed(tr *trial) {
	attempt := tr.a.startAcquire()
	if attempt.blocks() {
		tr.fail(liveness, retriesForever, attempt.blockage())
	}
	if attempt.acquired() {
		tr.fail(safety, failsOpen, notStored)
	}
}

func crashAfterAcquire(tr *trial) {
	tr.a.acquire()
	tr.a.Crash()
	tr.outlastTTL()
	tr.b.expectFree(ttlTooLong)
}

func crashDuringAcquire(tr *trial) {
	tr.a.CrashAfter(tr.faultPoint())
	tr.awaitFaultIn(tr.a.startAcquire().call)
	tr.outlastTTL()
	tr.b.expectFree(ttlSetLater)
}

func lostAcquireReply(tr *trial) {
	tr.a.LoseReply(tr.faultPoint(), 1)
	attempt := tr.a.startAcquire()
	tr.awaitFaultIn(attempt.call)
	if !attempt.acquired() {
		tr.expectFreeAtOnce(orphanedKey)
		return
	}
	tr.b.expectBusy(tr.a, failsOpen)
	tr.a.release(attempt)
	tr.expectFreeAtOnce(countedTwice)
}

func cancelledDuringAcquire(tr *trial) {
	tr.a.PauseAfter(tr.faultPoint())
	attempt := tr.a.startAcquire()
	tr.awaitFaultIn(attempt.call)
	tr.a.cancelContext()
	tr.sleep(tr.tick() / 10)
	tr.a.Resume()
	if !attempt.acquired() {
		tr.expectFreeAtOnce(abandonedKey)
	}
}
