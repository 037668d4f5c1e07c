package locktest

import "time"

// scenario is a kind of fault, and what a lock must guarantee in spite of it.
type scenario struct {
	name     string
	needs    capability // empty if the scenario applies to every lock
	scripts  []script   // each runs in trials of its own
	shortTTL bool       // also run with shortTTL, unless the adapter has a TTL
}

// script is a sequence of actions, faults and checks.
type script func(*trial)

func newScenario(name string, needs capability, scripts ...script) scenario {
	return scenario{name: name, needs: needs, scripts: scripts}
}

// The first scenario injects no fault, and all the others depend on it.
var scenarios = []scenario{
	newScenario("MutualExclusion", anyLock, mutualExclusion),
	newScenario("PauseDuringAcquire", anyLock, pauseDuringAcquire, pauseDuringTakeover),
	newScenario("RedisDown", anyLock, redisDown),
	newScenario("RedisRejectsCommands", anyLock, redisRejectsCommands),
	newScenario("ScriptCacheLost", anyLock, scriptCacheLost),
	newScenario("CrashDuringAcquire", anyLock, crashAfterAcquire, crashDuringAcquire),
	newScenario("LateRelease", anyLock, lateRelease),
	newScenario("TokenReuse", anyLock, tokenReuse, secondCaller),
	newScenario("PauseDuringRelease", anyLock, pauseDuringRelease),
	newScenario("LostAcquireReply", anyLock, lostAcquireReply),
	newScenario("LostReleaseReply", anyLock, lostReleaseReply),
	newScenario("FailedRelease", anyLock, failedRelease),
	newScenario("CancelledBeforeRelease", anyLock, cancelledBeforeRelease),
	newScenario("CancelledDuringAcquire", anyLock, cancelledDuringAcquire),
	newScenario("LateExtend", extends, lateExtend),
	newScenario("ExtendWithNegativeTTL", extends, extendWithNegativeTTL),
	newScenario("WorkOutlivesTTL", renews, workOutlivesTTL, secondWorkOutlivesTTL),
	newScenario("CrashAfterRenewal", renews, crashAfterRenewal),
	newScenario("FailedRenewal", renews, failedRenewal),
	newScenario("CancelledWhileHolding", renews, cancelledWhileHolding),
	newScenario("LateRenewal", renews, lateRenewal),
	newScenario("ReleaseAfterLoss", renews, releaseAfterLoss),
	newScenario("WatchdogReuse", renews, watchdogReuse),
	newScenario("LostKey", reportsLoss, lostKey),
	{
		name:     "PartitionedHolder",
		needs:    reportsLoss,
		scripts:  []script{partitionedHolder},
		shortTTL: true,
	},
	newScenario("SlowReply", reportsLoss, slowReply),
	newScenario("Reentry", reentrant, reentry),
	newScenario("LateReentry", reentrant, lateReentry),
}

const (
	defaultTTL = 30 * time.Second

	// shortTTL expires before a client with default timeouts gives up on a request. At the default
	// TTL, that error can hide that the holder has no deadline of its own.
	shortTTL = 3 * time.Second
)

// ttls returns the TTLs that the scenario runs with.
func (s scenario) ttls(adapter Adapter) []time.Duration {
	switch {
	case adapter.TTL != 0:
		return []time.Duration{adapter.TTL}
	case s.shortTTL:
		return []time.Duration{defaultTTL, shortTTL}
	}
	return []time.Duration{defaultTTL}
}
