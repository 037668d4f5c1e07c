package repo

import "slices"

// Derivation says which lock another one was copied from, and where it differs most.
type Derivation struct {
	Dir  string
	Base string
	Fix  []string // the files that make diff shows first, in reading order
}

// Lineage has an entry for every lock but the first. make diff compares a lock with its base, and
// make sync copies shared code between the two.
var Lineage = []Derivation{
	{Dir: "02-set-nx-px", Base: "01-naive-setnx", Fix: []string{"locker.go", "lock.go"}},
	{Dir: "03-safe-release", Base: "02-set-nx-px", Fix: []string{"scripts.go", "lock.go"}},
	{Dir: "04-watchdog", Base: "03-safe-release", Fix: []string{"watchdog.go", "context.go"}},
	{Dir: "04-watchdog/fair", Base: "04-watchdog"}, // not a chapter, so it has no make diff
	{Dir: "05-reentrant", Base: "04-watchdog", Fix: []string{"owner.go", "scripts.go"}},
	{Dir: "06-redlock", Base: "04-watchdog", Fix: []string{"tally.go", "quorum.go"}},
	{Dir: "07-failover-demo", Base: "06-redlock", Fix: []string{"fence.go", "guard.go"}},
}

// DerivationOf returns the entry of [Lineage] for the lock in dir.
func DerivationOf(dir string) (Derivation, bool) {
	i := slices.IndexFunc(Lineage, func(d Derivation) bool { return d.Dir == dir })
	if i < 0 {
		return Derivation{}, false
	}
	return Lineage[i], true
}

// LockerDir returns the package that has a lock's Locker type. From chapter 03 on, that is the
// production lock.
func LockerDir(dir string) string {
	switch {
	case dir == "04-watchdog/fair":
		return dir
	case dir < "03":
		return "internal/deprecated/" + dir
	default:
		return dir + "/production"
	}
}
