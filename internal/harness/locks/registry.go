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

// All lists the chapters in order, so All[n] is chapter n.
var All = []Chapter{
	LocalMutex, NaiveSetNX, SetNXPX, SafeRelease, Watchdog, Reentrant, Redlock, Fenced,
}

// Packages lists the production locks.
var Packages = []Chapter{SafeRelease, Watchdog, Fair, Reentrant, Redlock, Fenced}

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

// NaiveSetNX sends SETNX and PEXPIRE as two commands.
var NaiveSetNX = Chapter{Dir: "01-naive-setnx", Nodes: 1}.Small()

// SetNXPX acquires atomically, but releases with GET and DEL.
var SetNXPX = Chapter{Dir: "02-set-nx-px", Nodes: 1}.Small()

// SafeRelease releases with an atomic compare-and-delete.
var SafeRelease = Chapter{
	Dir:   "03-safe-release",
	Nodes: 1,
	Open: openSingle(saferelease.New, optionFuncs[saferelease.Option]{
		backoff:  saferelease.WithBackoff,
		holder:   saferelease.WithHolder,
		patience: saferelease.WithPatience,
		maxWait:  saferelease.WithMaxWait,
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

// Watchdog renews its lease.
var Watchdog = Chapter{
	Dir:   "04-watchdog",
	Nodes: 1,
	Open: openSingle(watchdog.New, optionFuncs[watchdog.Option]{
		backoff:        watchdog.WithBackoff,
		holder:         watchdog.WithHolder,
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

// Fair is Watchdog with a FIFO queue. It is not a chapter of its own, so it is not in All.
var Fair = Chapter{
	Dir:      "04-watchdog/fair",
	Nodes:    1,
	HasQueue: true,
	Open: openSingle(fair.New, optionFuncs[fair.Option]{
		backoff:        fair.WithBackoff,
		holder:         fair.WithHolder,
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

// Reentrant lets an owner acquire a lock that it already holds.
var Reentrant = Chapter{
	Dir:   "05-reentrant",
	Nodes: 1,
	Open: openSingle(reentrant.New, optionFuncs[reentrant.Option]{
		backoff:        reentrant.WithBackoff,
		holder:         reentrant.WithHolder,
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

// Redlock acquires on a quorum of independent nodes.
var Redlock = Chapter{
	Dir:   "06-redlock",
	Nodes: 3,
	Open: openQuorum(redlock.New, optionFuncs[redlock.Option]{
		backoff:        redlock.WithBackoff,
		holder:         redlock.WithHolder,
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

// Fenced is Redlock with fencing tokens.
var Fenced = Chapter{
	Dir:        "07-failover-demo",
	Nodes:      3,
	HasFencing: true,
	Open: openQuorum(failover.New, optionFuncs[failover.Option]{
		backoff:        failover.WithBackoff,
		holder:         failover.WithHolder,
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
