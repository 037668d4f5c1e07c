package locktest

// scenario is a kind of fault, and what a lock must guarantee in spite of it.
type scenario struct {
	name    string
	needs   capability
	scripts []script // each runs in trials of its own

	// slowClient gives Env.Redis a read timeout of one TTL, unless the adapter sets the TTL. With a
	// TTL of a few seconds, that is go-redis's default. At 30 seconds, the default timeout comes
	// early enough to hide that the holder has no deadline. The client then honours a context's
	// deadline, as ContextTimeoutEnabled makes it.
	slowClient bool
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
	newScenario("LateRelease", anyLock, lateRelease, rejectedLateRelease),
	newScenario("TokenReuse", anyLock, secondCaller, tokenReuse),
	newScenario("PauseDuringRelease", anyLock, pauseDuringRelease),
	newScenario("LostAcquireReply", anyLock, lostAcquireReply),
	newScenario("LostReleaseReply", anyLock, lostReleaseReply),
	newScenario("FailedRelease", anyLock, failedRelease, failedReleaseAfterRefusal),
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
		name:       "PartitionedHolder",
		needs:      reportsLoss,
		scripts:    []script{partitionedHolder},
		slowClient: true,
	},
	newScenario("SlowReply", reportsLoss, slowReply),
	newScenario("Reentry", reentrant, reentry, lostInnerReleaseReply),
	newScenario("LateReentry", reentrant, lateReentry),
}
