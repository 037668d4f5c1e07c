package main

import (
	"example.com/redislock/07-failover-demo/monitor"
	"example.com/redislock/internal/harness/locks"
)

const (
	lockName = "flash-sale"
	lockKey  = "lock:" + lockName
)

// lock is a chapter's lock.
type lock = locks.Chapter

// findLock accepts "03", "3" or "03-safe-release".
func findLock(name string) (lock, bool) {
	for _, l := range locks.All {
		if l.Dir == name || l.Number() == name || l.Number() == "0"+name {
			return l, true
		}
	}
	return lock{}, false
}

// nodeCount is five for the quorum locks, zero for the local mutex, and otherwise one.
func nodeCount(l lock) int {
	if l.Nodes > 1 {
		return 5
	}
	return l.Nodes
}

// monitorErrors omits Expired and Stolen if the lock cannot tell them apart.
func monitorErrors(l lock) monitor.Errors {
	errs := monitor.Errors{NotAcquired: l.ErrNotAcquired, NotHeld: l.ErrNotHeld}
	if l.ErrExpired != l.ErrNotHeld {
		errs.Expired = l.ErrExpired
		errs.Stolen = l.ErrStolen
	}
	return errs
}
