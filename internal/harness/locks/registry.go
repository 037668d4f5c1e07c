package locks

import (
	"slices"

	saferelease "example.com/redislock/03-safe-release/production"
	"example.com/redislock/04-watchdog/fair"
	watchdog "example.com/redislock/04-watchdog/production"
	reentrant "example.com/redislock/05-reentrant/production"
	redlock "example.com/redislock/06-redlock/production"
	failover "example.com/redislock/07-failover-demo/production"
)

// All has one lock for each chapter, so All[n] is chapter n's: its production lock, if it has one.
var All = []Chapter{
	LocalMutex, Small01, Small02,
	Production03, Production04, Production05, Production06, Production07,
}

// Production lists the production locks.
var Production = []Chapter{
	Production03, Production04, Fair, Production05, Production06, Production07,
}

// ByNumber finds a chapter by its number, written as "03" or "3".
func ByNumber(number string) (Chapter, bool) {
	for _, ch := range All {
		if ch.Number() == number || ch.Number() == "0"+number {
			return ch, true
		}
	}
	return Chapter{}, false
}

// Before returns the previous chapter, whose bug ch fixes, or LocalMutex if there is none.
func Before(ch Chapter) Chapter {
	i := slices.IndexFunc(All, func(c Chapter) bool { return c.Dir == ch.Dir })
	return All[max(0, i-1)]
}

// LocalMutex is the starting point of the course: one sync.Mutex in each server.
var LocalMutex = Chapter{
	Dir:            "00-local-mutex",
	Open:           openLocalMutex,
	ErrNotAcquired: errMutexLocked,
	ErrNotHeld:     errMutexUnlocked,
	ErrExpired:     errMutexUnlocked,
	ErrStolen:      errMutexUnlocked,
}

// The locks in the chapters' lock.go files.
var (
	Small01 = Chapter{Dir: "01-naive-setnx", Nodes: 1}.Small()
	Small02 = Chapter{Dir: "02-set-nx-px", Nodes: 1}.Small()
	Small03 = Production03.Small()
	Small04 = Production04.Small()
	Small05 = Production05.Small()
	Small06 = Production06.Small()
	Small07 = Production07.Small()
)

// Production03 releases with an atomic compare-and-delete.
var Production03 = Chapter{
	Dir:   "03-safe-release",
	Nodes: 1,
	Open: openSingle(saferelease.New, optionFuncs[saferelease.Option]{
		backoff:   saferelease.WithBackoff,
		holder:    saferelease.WithHolder,
		keyPrefix: saferelease.WithKeyPrefix,
		patience:  saferelease.WithPatience,
		maxWait:   saferelease.WithMaxWait,
	}),
	FromContext:    adaptFromContext(saferelease.FromContext),
	NilLocker:      adapt((*saferelease.Locker)(nil)),
	NilLock:        (*saferelease.Lock)(nil),
	ZeroLock:       &saferelease.Lock{},
	ErrNotAcquired: saferelease.ErrNotAcquired,
	ErrNotHeld:     saferelease.ErrNotHeld,
	ErrExpired:     saferelease.ErrExpired,
	ErrStolen:      saferelease.ErrStolen,

	ErrReleaseUnconfirmed: saferelease.ErrReleaseUnconfirmed,
}

// Production04 renews its lease.
var Production04 = Chapter{
	Dir:   "04-watchdog",
	Nodes: 1,
	Open: openSingle(watchdog.New, optionFuncs[watchdog.Option]{
		backoff:        watchdog.WithBackoff,
		holder:         watchdog.WithHolder,
		keyPrefix:      watchdog.WithKeyPrefix,
		patience:       watchdog.WithPatience,
		maxWait:        watchdog.WithMaxWait,
		renewEvery:     watchdog.WithRenewEvery,
		requestTimeout: watchdog.WithRequestTimeout,
		maxHold:        watchdog.WithMaxHold,
	}),
	FromContext:    adaptFromContext(watchdog.FromContext),
	NilLocker:      adapt((*watchdog.Locker)(nil)),
	NilLock:        (*watchdog.Lock)(nil),
	ZeroLock:       &watchdog.Lock{},
	ErrNotAcquired: watchdog.ErrNotAcquired,
	ErrNotHeld:     watchdog.ErrNotHeld,
	ErrExpired:     watchdog.ErrExpired,
	ErrStolen:      watchdog.ErrStolen,
	ErrLockLost:    watchdog.ErrLockLost,

	ErrReleaseUnconfirmed: watchdog.ErrReleaseUnconfirmed,
}

// Fair is Production04 with a FIFO queue. It is not a chapter of its own, so it is not in All.
var Fair = Chapter{
	Dir:      "04-watchdog/fair",
	Nodes:    1,
	HasQueue: true,
	Open: openSingle(fair.New, optionFuncs[fair.Option]{
		backoff:        fair.WithBackoff,
		holder:         fair.WithHolder,
		keyPrefix:      fair.WithKeyPrefix,
		patience:       fair.WithPatience,
		maxWait:        fair.WithMaxWait,
		renewEvery:     fair.WithRenewEvery,
		requestTimeout: fair.WithRequestTimeout,
		maxHold:        fair.WithMaxHold,
	}),
	FromContext:    adaptFromContext(fair.FromContext),
	NilLocker:      adapt((*fair.Locker)(nil)),
	NilLock:        (*fair.Lock)(nil),
	ZeroLock:       &fair.Lock{},
	ErrNotAcquired: fair.ErrNotAcquired,
	ErrNotHeld:     fair.ErrNotHeld,
	ErrExpired:     fair.ErrExpired,
	ErrStolen:      fair.ErrStolen,
	ErrLockLost:    fair.ErrLockLost,

	ErrReleaseUnconfirmed: fair.ErrReleaseUnconfirmed,
}

// Production05 lets an owner acquire a lock that it already holds.
var Production05 = Chapter{
	Dir:   "05-reentrant",
	Nodes: 1,
	Open: openSingle(reentrant.New, optionFuncs[reentrant.Option]{
		backoff:        reentrant.WithBackoff,
		holder:         reentrant.WithHolder,
		keyPrefix:      reentrant.WithKeyPrefix,
		patience:       reentrant.WithPatience,
		maxWait:        reentrant.WithMaxWait,
		renewEvery:     reentrant.WithRenewEvery,
		requestTimeout: reentrant.WithRequestTimeout,
		maxHold:        reentrant.WithMaxHold,
	}),
	IsReentrant:    true,
	WithOwner:      reentrant.WithOwner,
	FromContext:    adaptFromContext(reentrant.FromContext),
	NilLocker:      adapt((*reentrant.Locker)(nil)),
	NilLock:        (*reentrant.Lock)(nil),
	ZeroLock:       &reentrant.Lock{},
	ErrNotAcquired: reentrant.ErrNotAcquired,
	ErrNotHeld:     reentrant.ErrNotHeld,
	ErrExpired:     reentrant.ErrExpired,
	ErrStolen:      reentrant.ErrStolen,
	ErrLockLost:    reentrant.ErrLockLost,

	ErrReleaseUnconfirmed: reentrant.ErrReleaseUnconfirmed,
}

// Production06 acquires on a quorum of independent nodes.
var Production06 = Chapter{
	Dir:   "06-redlock",
	Nodes: 3,
	Open: openQuorum(redlock.New, optionFuncs[redlock.Option]{
		backoff:        redlock.WithBackoff,
		holder:         redlock.WithHolder,
		keyPrefix:      redlock.WithKeyPrefix,
		patience:       redlock.WithPatience,
		maxWait:        redlock.WithMaxWait,
		renewEvery:     redlock.WithRenewEvery,
		requestTimeout: redlock.WithRequestTimeout,
		maxHold:        redlock.WithMaxHold,
	}),
	FromContext:    adaptFromContext(redlock.FromContext),
	NilLocker:      adapt((*redlock.Locker)(nil)),
	NilLock:        (*redlock.Lock)(nil),
	ZeroLock:       &redlock.Lock{},
	ErrNotAcquired: redlock.ErrNotAcquired,
	ErrNotHeld:     redlock.ErrNotHeld,
	ErrExpired:     redlock.ErrExpired,
	ErrStolen:      redlock.ErrStolen,
	ErrLockLost:    redlock.ErrLockLost,

	ErrReleaseUnconfirmed: redlock.ErrReleaseUnconfirmed,
}

// Production07 is Redlock with fencing tokens.
var Production07 = Chapter{
	Dir:        "07-failover-demo",
	Nodes:      3,
	HasFencing: true,
	Open: openQuorum(failover.New, optionFuncs[failover.Option]{
		backoff:        failover.WithBackoff,
		holder:         failover.WithHolder,
		keyPrefix:      failover.WithKeyPrefix,
		patience:       failover.WithPatience,
		maxWait:        failover.WithMaxWait,
		renewEvery:     failover.WithRenewEvery,
		requestTimeout: failover.WithRequestTimeout,
		maxHold:        failover.WithMaxHold,
	}),
	FromContext:    adaptFromContext(failover.FromContext),
	NilLocker:      adapt((*failover.Locker)(nil)),
	NilLock:        (*failover.Lock)(nil),
	ZeroLock:       &failover.Lock{},
	ErrNotAcquired: failover.ErrNotAcquired,
	ErrNotHeld:     failover.ErrNotHeld,
	ErrExpired:     failover.ErrExpired,
	ErrStolen:      failover.ErrStolen,
	ErrLockLost:    failover.ErrLockLost,

	ErrReleaseUnconfirmed: failover.ErrReleaseUnconfirmed,
}
