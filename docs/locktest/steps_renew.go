package locktest

import (
	"strings"
	"time"

	"example.com/redislock/internal/harness/sim"
)

func lateExtend(tr *trial) {
	held := tr.a.acquire()
	if err := tr.a.startExtend(held, tr.ttl).result(); err != nil {
		tr.abort("A cannot extend a lock that it holds: " + err.Error())
	}
	tr.a.PauseBefore(tr.faultPoint())
	extend := tr.a.startExtend(held, tr.ttl)
	tr.awaitFaultIn(extend)
	expectNoForeignRenewal(tr, held, uncheckedExtend)
	// At a later position, the key may have been extended before the pause.
	if extend.result() == nil && tr.position == 1 {
		tr.fail(safety, ignoredExtendReply, "A's Extend reported success while B held the lock")
	}
}

func lateRenewal(tr *trial) {
	held := tr.a.acquire()
	tr.a.PauseBefore(tr.faultPoint())
	tr.awaitBackgroundFault()
	expectNoForeignRenewal(tr, held, uncheckedRenewal)
}

// expectNoForeignRenewal resumes a paused A while B holds the lock. B has crashed by then, so its
// key outlives the TTL only if A renews it. Once that key has expired, A may acquire the lock again
// if it has been told of its loss, as a leader loop does.
func expectNoForeignRenewal(tr *trial, held *attempt, c cause) {
	tr.outlastTTL()
	tr.b.acquireExpired()
	tr.b.Crash()
	tr.sleep(tr.ttl / 2)
	keys, resumed := tr.b.expiringKeys(), tr.world.Now()
	tr.a.Resume()
	tr.sleep(tr.ttl / 2) // the rest of B's TTL
	told := held.isLost()
	tr.sleep(tr.ttl / 6) // slack for a slightly longer TTL
	at := tr.c.try(tr.newCaller())
	if at.acquired() || (told && tr.recreatedAfterExpiry(keys, resumed)) {
		return
	}
	normalTTL := func(e sim.Event) bool {
		return e.Client == "B" && e.TTL > 0 && e.TTL <= tr.expiryTime()
	}
	if !tr.happened(normalTTL) {
		tr.c.requireExpired(at) // B's key would have survived without A.
	}
	bareExpire := func(e sim.Event) bool {
		return e.Client == "A" && e.Before == "B" && strings.Contains(e.Text, "EXPIRE")
	}
	if tr.happened(bareExpire) {
		c.follows = nil // Outside a script, even a unique token would not make it atomic.
	}
	tr.fail(safety, c, "A renewed a key that belonged to B")
}

// recreatedAfterExpiry reports whether A left one of B's keys to expire on time, and then created
// it anew. The keys' TTLs count from start.
func (tr *trial) recreatedAfterExpiry(keys map[string]keyState, start time.Duration) bool {
	overwritten, expiredOnTime := map[string]bool{}, map[string]bool{}
	for _, e := range tr.world.History().Events {
		switch {
		case e.Before == "B" && e.Kind == sim.Expire:
			expiredOnTime[e.Key] = e.At == start+keys[e.Key].ttl
		case e.Before == "B" && e.After != "B":
			overwritten[e.Key] = true
		case e.After == "A" && expiredOnTime[e.Key] && !overwritten[e.Key]:
			return true
		}
	}
	return false
}

func extendWithNegativeTTL(tr *trial) {
	held := tr.a.acquire()
	if tr.a.startExtend(held, -time.Second).result() == nil {
		tr.b.expectBusy(tr.a, negativeTTL)
	}
}

// undeclaredWatchdog denies a verdict to a lock whose renewals no scenario would test.
func undeclaredWatchdog(tr *trial) {
	if tr.adapter.Renews {
		return
	}
	tr.a.acquire()
	before := tr.expiries()
	tr.outlastTTL()
	renewed := false
	for key, expiry := range tr.expiries() {
		if old, existed := before[key]; existed && expiry > old {
			renewed = true
		}
	}
	// The renewed key need not be the lock's. It can be a heartbeat, for example.
	if renewed && !tr.b.tryAcquire() {
		tr.abort("the lock renews its key, so set Adapter.Renews")
	}
}

// expiries returns the time at which each key expires, if it has a TTL.
func (tr *trial) expiries() map[string]time.Duration {
	expiries := map[string]time.Duration{}
	for _, key := range tr.redis.Keys() {
		if ttl := tr.redis.TTL(key); ttl > 0 && ttl != sim.Forever {
			expiries[key] = tr.world.Now() + ttl
		}
	}
	return expiries
}

func workOutlivesTTL(tr *trial) {
	tr.a.acquire()
	for range 3 {
		tr.sleep(tr.ttl)
		tr.b.expectBusy(tr.a, noRenewal)
	}
}

func secondWorkOutlivesTTL(tr *trial) {
	tr.a.release(tr.a.acquire())
	tr.a.acquire()
	tr.outlastTTL()
	tr.b.expectBusy(tr.a, watchdogRunsOnce)
}

func crashAfterRenewal(tr *trial) {
	tr.a.acquire()
	tr.sleep(tr.ttl + tr.tick()/2) // not at the instant of a renewal
	tr.a.Crash()
	tr.outlastTTL()
	tr.b.expectFree(renewalTooLong)
}

// failedRenewal rejects one renewal. A must try again later or be told. A retry that comes too late
// is not a bug, because a longer outage would defeat any interval.
func failedRenewal(tr *trial) {
	held := tr.a.acquire()
	tr.a.PauseBefore(tr.faultPoint())
	tr.awaitBackgroundFault()
	tr.redis.FailCommands(outage)
	tr.a.Resume()
	tr.redis.Recover()
	recovered := tr.world.Now()
	retry := func(e sim.Event) bool { return e.Kind == sim.Command && e.At > recovered }
	if !tr.a.awaitLoss(held, tr.expiryTime()) && !tr.happened(retry) {
		tr.b.expectBusy(tr.a, watchdogGivesUp)
	}
}

// rejectedRenewalWrites lets a renewal's script run, but not write. A must keep the lock, or be
// told before its key expires.
func rejectedRenewalWrites(tr *trial) {
	if !tr.adapter.ReportsLoss {
		return
	}
	held := tr.a.acquire()
	tr.redis.FailScriptWrites(writeRejected)
	tr.a.awaitLoss(held, 2*tr.ttl)
	tr.redis.Recover()
	told := time.Now()
	// Without an expiry, a free lock means only that A has released it after the loss.
	expired := tr.happened(func(e sim.Event) bool { return e.Kind == sim.Expire })
	if expired && tr.b.startAcquire().acquired() && time.Since(told) == 0 {
		tr.fail(safety, renewalIgnoresPcall, "A's key expired before A was told to stop")
	}
}

// cancelledWhileHolding cancels the acquire's context, as a timeout for the acquire would. A must
// keep the lock or be told.
func cancelledWhileHolding(tr *trial) {
	held := tr.a.acquire()
	tr.a.cancelContext()
	if !tr.a.awaitLoss(held, tr.expiryTime()) {
		tr.b.expectBusy(tr.a, watchdogBoundToContext)
	}
}

// releaseAfterLoss releases the lock after the watchdog has had time to notice that it is lost.
func releaseAfterLoss(tr *trial) {
	held := tr.a.acquire()
	tr.mustTakeOver(tr.b)
	tr.sleep(tr.ttl)
	tr.a.release(held)
}

func watchdogReuse(tr *trial) {
	tokenReuse(tr)
	tr.outlastTTL()
	tr.b.expectBusy(tr.a, sharedWatchdog)
}
