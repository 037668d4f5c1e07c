package locktest

// cause is the likely bug behind a finding.
type cause struct {
	bug     string
	fix     fix
	follows []cause // causes that explain this one, if the lock has them too
}

// fix is a function in a chapter's lock.go. The zero value means that no chapter has the fix.
type fix struct{ chapter, function string }

var (
	acquire02    = fix{"02-set-nx-px", "Acquire"}
	retry02      = fix{"02-set-nx-px", "retry"}
	acquire03    = fix{"03-safe-release", "Acquire"}
	release03    = fix{"03-safe-release", "Release"}
	do03         = fix{"03-safe-release", "Do"}
	renew04      = fix{"04-watchdog", "Renew"}
	validUntil04 = fix{"04-watchdog", "validUntil"}
	watch04      = fix{"04-watchdog", "Watch"}
	tryLock04    = fix{"04-watchdog", "TryLock"}
	unlock04     = fix{"04-watchdog", "Unlock"}
	acquire05    = fix{"05-reentrant", "Acquire"}
)

func newCause(fix fix, bug string, follows ...cause) cause {
	return cause{bug: bug, fix: fix, follows: follows}
}

// Bugs in the acquire.
var (
	notExclusive = newCause(acquire02,
		"the acquire overwrites the holder's key, or its reply is ignored")
	noCommand = newCause(acquire02,
		"the acquire reports success without sending a command")
	ttlTooShort = newCause(acquire02,
		"the TTL is too short: check its unit, or set Adapter.TTL if it is fixed")
	ttlTooLong = newCause(acquire02,
		"the TTL is missing or too long: check its unit, or set Adapter.TTL if it is fixed")
	ttlSetLater = newCause(acquire02,
		"the TTL is set by a second command")
	acquireRace = newCause(acquire02,
		"check-then-act race: the acquire is not atomic")
	failsOpen = newCause(acquire02,
		"fail-open: an error is treated as success")
	acquireIgnoresPcall = newCause(acquire03,
		"fail-open: the script ignores an error from redis.pcall; use redis.call", failsOpen)
	startsWithoutLock = newCause(acquire02,
		"fail-open: a process that starts while Redis is down runs without the lock")
	retriesForever = newCause(retry02,
		"the acquire retries errors without limit")
	refusalDeletes = newCause(release03,
		"a failed attempt deletes the holder's key")
	orphanedKey = newCause(acquire03,
		"a lost reply orphans the key: resend and accept your own token, or release after an error")
	abandonedKey = newCause(release03,
		"a cancelled acquire orphans the key: release after an error, with a fresh context",
		orphanedKey)
	countedTwice = newCause(acquire05,
		"a resent acquire is counted twice, so one release is not enough")
)

// Bugs in the release.
var (
	ineffectiveRelease = newCause(release03,
		"the release does not delete the key")
	constantToken = newCause(do03,
		"A and B store the same value: generate a token for each attempt, and compare it to release")
	uncheckedRelease = newCause(release03,
		"the release does not compare its token with the key's value", constantToken)
	fallbackDelete = newCause(release03,
		"the release falls back to a plain DEL after an error")
	stuckGate = newCause(do03,
		"a failed call leaves the lock marked as held in its own process")
	sharedOwner = newCause(do03,
		"all callers in a process are one owner: generate a token, or a lock object, for each attempt")
	sharedToken = newCause(do03,
		"two acquisitions in one process share a token: generate one for each attempt",
		uncheckedRelease)
	restoredKey = newCause(release03,
		"the release frees another client's lock for a moment: compare and delete atomically")
	releaseRace = newCause(release03,
		"the token check and the delete are not atomic", uncheckedRelease, fallbackDelete, restoredKey)
	resentRelease = newCause(release03,
		"the release is not idempotent", uncheckedRelease, releaseRace)
	scriptNotLoaded = newCause(release03,
		"EVALSHA does not fall back to EVAL when Redis does not have the script")
	cancelledRelease = newCause(do03,
		"the release uses the caller's cancelled context, not context.WithoutCancel")
)

// Bugs in Extend and in the watchdog.
var (
	uncheckedExtend = newCause(renew04,
		"Extend does not compare its token atomically", constantToken)
	ignoredExtendReply = newCause(renew04,
		"Extend ignores the reply that says that the lock is lost")
	negativeTTL = newCause(renew04,
		"a negative TTL reaches PEXPIRE, which deletes the key")
	uncheckedRenewal = newCause(renew04,
		"the renewal does not compare its token atomically", constantToken)
	renewalTooLong = newCause(renew04,
		"the renewal sets too long a TTL: check its unit", ttlTooLong)
	loserRenews = newCause(tryLock04,
		"a failed attempt starts a watchdog, which renews the holder's key",
		ttlTooLong, renewalTooLong)
	noRenewal = newCause(watch04,
		"the watchdog does not keep the key alive: check its interval and TTL, and that its "+
			"context is not cancelled")
	watchdogGivesUp = newCause(watch04,
		"a failed renewal ends the watchdog, and the holder is not told", noRenewal)
	watchdogBoundToContext = newCause(tryLock04,
		"the watchdog ends with the acquire's context; if the work ends too, set Lock.Lost",
		noRenewal)
	watchdogRunsOnce = newCause(tryLock04,
		"the first release stops the watchdog for good: start one for each acquisition", noRenewal)
	sharedWatchdog = newCause(tryLock04,
		"a late release stops a newer acquisition's watchdog",
		uncheckedRelease, sharedToken, noRenewal, watchdogRunsOnce)
	watchdogSurvives = newCause(unlock04,
		"a failed release leaves the watchdog running: stop it first", ttlTooLong, renewalTooLong)
	blockedRelease = newCause(unlock04,
		"Unlock retries without limit, or waits for a goroutine that has already ended")
	leakedGoroutine = newCause(unlock04,
		"a goroutine outlives the lock: stop it in Unlock, or with Env.Cleanup", watchdogSurvives)
)

// Bugs in reporting a loss, and in reentry.
var (
	silentLoss = newCause(watch04,
		"a refused renewal is not reported to the holder", uncheckedRenewal)
	recreatedKey = newCause(renew04,
		"a renewal that finds no key recreates it, or is not reported to the holder")
	noDeadline = newCause(watch04,
		"the holder's deadline is missing, too late, or blocked by I/O")
	lateDeadline = newCause(validUntil04,
		"the deadline does not count from when the command was sent", noDeadline)
	renewalIgnoresPcall = newCause(renew04,
		"a rejected renewal counts as a success, as when a script ignores an error from redis.pcall",
		noRenewal, watchdogGivesUp, silentLoss, noDeadline)
	noReentry = newCause(acquire05,
		"the lock does not track its owner and the nesting depth")
	releasedTwice = newCause(acquire05,
		"a resent release is counted twice: give each hold a token instead of counting")
	localReentry = newCause(acquire05,
		"reentry trusts local state without checking Redis")
)

// keyNeverExpires is what several bugs look like to a scenario that is about something else.
var keyNeverExpires = newCause(acquire02,
	"a key that no client holds does not expire",
	ttlTooLong, ttlSetLater, renewalTooLong, watchdogSurvives)
