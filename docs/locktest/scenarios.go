package locktest

// scenario is a kind of fault, and what a lock must guarantee in spite of it.
type scenario struct {
	name      string
	needs     capability
	sequences []sequence // each runs in trials of its own

	// slowClient gives Env.Redis a ReadTimeout of one TTL and ContextTimeoutEnabled, unless the
	// adapter sets the TTL. Otherwise go-redis would time out long before the default TTL, and that
	// error would hide that the holder has no deadline.
	slowClient bool
}

// sequence performs actions, injects faults and checks the outcome.
type sequence func(*trial)

func newScenario(name string, needs capability, sequences ...sequence) scenario {
	return scenario{name: name, needs: needs, sequences: sequences}
}

// The first scenario injects no fault, and all the others depend on it.
var scenarios = []scenario{
	newScenario("MutualExclusion", anyLock, mutualExclusion, undeclaredWatchdog),
	newScenario("PauseDuringAcquire", anyLock, pauseDuringAcquire, pauseDuringTakeover),
	newScenario("RedisDown", anyLock, redisDown, downAtStart),
	newScenario("RedisRejectsCommands", anyLock, redisRejectsCommands, redisRejectsScriptWrites),
	newScenario("ScriptCacheLost", anyLock, scriptCacheLost),
	newScenario("CrashDuringAcquire", anyLock, crashAfterAcquire, crashDuringAcquire),
	newScenario("LateRelease", anyLock, lateRelease, rejectedLateRelease,
		stepwise(startLateRelease), stepwise(startRejectedLateRelease)),
	newScenario("TokenReuse", anyLock, secondCaller, tokenReuse),
	newScenario("PauseDuringRelease", anyLock, pauseDuringRelease, stepwise(startOvertakenRelease)),
	newScenario("LostAcquireReply", anyLock, lostAcquireReply),
	newScenario("LostReleaseReply", anyLock, lostReleaseReply),
	newScenario("FailedRelease", anyLock, failedRelease, failedReleaseAfterRefusal),
	newScenario("CancelledBeforeRelease", anyLock, cancelledBeforeRelease),
	newScenario("CancelledDuringAcquire", anyLock, cancelledDuringAcquire),
	newScenario("LateExtend", extends, lateExtend),
	newScenario("ExtendWithNegativeTTL", extends, extendWithNegativeTTL),
	newScenario("WorkOutlivesTTL", renews, workOutlivesTTL, secondWorkOutlivesTTL),
	newScenario("CrashAfterRenewal", renews, crashAfterRenewal),
	newScenario("FailedRenewal", renews, failedRenewal, rejectedRenewalWrites),
	newScenario("CancelledWhileHolding", renews, cancelledWhileHolding),
	newScenario("LateRenewal", renews, lateRenewal),
	newScenario("ReleaseAfterLoss", renews, releaseAfterLoss),
	newScenario("WatchdogReuse", renews, watchdogReuse),
	newScenario("LostKey", reportsLoss, lostKey, lostKeyFreeAgain),
	{
		name:       "PartitionedHolder",
		needs:      reportsLoss,
		sequences:  []sequence{partitionedHolder},
		slowClient: true,
	},
	newScenario("SlowReply", reportsLoss, slowReply),
	newScenario("Reentry", reentrant, reentry, lostInnerReleaseReply),
	newScenario("LateReentry", reentrant, lateReentry),
}
