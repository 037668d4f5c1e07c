package mixed

import (
	saferelease "example.com/redislock/03-safe-release/production"
	"example.com/redislock/04-watchdog/fair"
	watchdog "example.com/redislock/04-watchdog/production"
	reentrant "example.com/redislock/05-reentrant/production"
	redlock "example.com/redislock/06-redlock/production"
	failover "example.com/redislock/07-failover-demo/production"
	v4ch03 "example.com/redislock/released/4683477/03-safe-release/production"
	v4fair "example.com/redislock/released/4683477/04-watchdog/fair"
	v4ch04 "example.com/redislock/released/4683477/04-watchdog/production"
	v4ch05 "example.com/redislock/released/4683477/05-reentrant/production"
	v4ch06 "example.com/redislock/released/4683477/06-redlock/production"
	v4ch07 "example.com/redislock/released/4683477/07-failover-demo/production"
	v1ch03 "example.com/redislock/released/9324c4e/03-safe-release"
	v1ch04 "example.com/redislock/released/9324c4e/04-watchdog"
	v1ch05 "example.com/redislock/released/9324c4e/05-reentrant"
	v1ch06 "example.com/redislock/released/9324c4e/06-redlock"
	v1ch07 "example.com/redislock/released/9324c4e/07-failover-demo"
	v3ch03 "example.com/redislock/released/c1459f7/03-safe-release/production"
	v3fair "example.com/redislock/released/c1459f7/04-watchdog/fair"
	v3ch04 "example.com/redislock/released/c1459f7/04-watchdog/production"
	v3ch05 "example.com/redislock/released/c1459f7/05-reentrant/production"
	v3ch06 "example.com/redislock/released/c1459f7/06-redlock/production"
	v3ch07 "example.com/redislock/released/c1459f7/07-failover-demo/production"
	v2ch03 "example.com/redislock/released/e31c5a0/03-safe-release"
	v2ch04 "example.com/redislock/released/e31c5a0/04-watchdog"
	v2fair "example.com/redislock/released/e31c5a0/04-watchdog/fair"
	v2ch05 "example.com/redislock/released/e31c5a0/05-reentrant"
	v2ch06 "example.com/redislock/released/e31c5a0/06-redlock"
	v2ch07 "example.com/redislock/released/e31c5a0/07-failover-demo"
	v5ch03 "example.com/redislock/released/e9d5efc/03-safe-release/production"
	v5fair "example.com/redislock/released/e9d5efc/04-watchdog/fair"
	v5ch04 "example.com/redislock/released/e9d5efc/04-watchdog/production"
	v5ch05 "example.com/redislock/released/e9d5efc/05-reentrant/production"
	v5ch06 "example.com/redislock/released/e9d5efc/06-redlock/production"
	v5ch07 "example.com/redislock/released/e9d5efc/07-failover-demo/production"
)

// version is one release of one lock.
type version struct {
	name                      string
	open                      opener
	errNotAcquired, errStolen error
}

// lineage has a lock's current version, and the released ones that may run beside it.
type lineage struct {
	name           string
	nodes          int
	current        version
	openWithHolder opener // of the current version
	released       []version
}

func (l lineage) currentWithHolder() version {
	return version{
		"current with holder", l.openWithHolder, l.current.errNotAcquired, l.current.errStolen,
	}
}

// holderName has characters that a lock must escape.
const holderName = "pod-7, shop"

var releasedFair = version{
	v2 + " fair with holder", single(v2fair.New, v2fair.WithHolder(holderName)),
	v2fair.ErrNotAcquired, v2fair.ErrStolen,
}

var lineages = []lineage{
	{
		name:  "03",
		nodes: 1,
		current: version{
			"current", single(saferelease.New),
			saferelease.ErrNotAcquired, saferelease.ErrStolen,
		},
		openWithHolder: single(saferelease.New, saferelease.WithHolder(holderName)),
		released: []version{
			{v1, single(v1ch03.New), v1ch03.ErrNotAcquired, v1ch03.ErrStolen},
			{v2, single(v2ch03.New), v2ch03.ErrNotAcquired, v2ch03.ErrStolen},
			{v3, single(v3ch03.New), v3ch03.ErrNotAcquired, v3ch03.ErrStolen},
			{v4, single(v4ch03.New), v4ch03.ErrNotAcquired, v4ch03.ErrStolen},
			{v5, single(v5ch03.New), v5ch03.ErrNotAcquired, v5ch03.ErrStolen},
			releasedFair,
		},
	},
	{
		name:  "04",
		nodes: 1,
		current: version{
			"current", single(watchdog.New),
			watchdog.ErrNotAcquired, watchdog.ErrStolen,
		},
		openWithHolder: single(watchdog.New, watchdog.WithHolder(holderName)),
		released: []version{
			{v1, single(v1ch04.New), v1ch04.ErrNotAcquired, v1ch04.ErrStolen},
			{v2, single(v2ch04.New), v2ch04.ErrNotAcquired, v2ch04.ErrStolen},
			{v3, single(v3ch04.New), v3ch04.ErrNotAcquired, v3ch04.ErrStolen},
			{v4, single(v4ch04.New), v4ch04.ErrNotAcquired, v4ch04.ErrStolen},
			{v5, single(v5ch04.New), v5ch04.ErrNotAcquired, v5ch04.ErrStolen},
			releasedFair,
		},
	},
	{
		name:  "fair",
		nodes: 1,
		current: version{
			"current", single(fair.New),
			fair.ErrNotAcquired, fair.ErrStolen,
		},
		openWithHolder: single(fair.New, fair.WithHolder(holderName)),
		released: []version{
			{v1, single(v1ch04.New), v1ch04.ErrNotAcquired, v1ch04.ErrStolen}, // had no fair lock
			{v2, single(v2fair.New), v2fair.ErrNotAcquired, v2fair.ErrStolen},
			{v3, single(v3fair.New), v3fair.ErrNotAcquired, v3fair.ErrStolen},
			{v4, single(v4fair.New), v4fair.ErrNotAcquired, v4fair.ErrStolen},
			{v5, single(v5fair.New), v5fair.ErrNotAcquired, v5fair.ErrStolen},
			releasedFair,
		},
	},
	{
		name:  "05",
		nodes: 1,
		current: version{
			"current", single(reentrant.New),
			reentrant.ErrNotAcquired, reentrant.ErrStolen,
		},
		openWithHolder: single(reentrant.New, reentrant.WithHolder(holderName)),
		released: []version{
			{v1, single(v1ch05.New), v1ch05.ErrNotAcquired, v1ch05.ErrStolen},
			{v2, single(v2ch05.New), v2ch05.ErrNotAcquired, v2ch05.ErrStolen},
			{v3, single(v3ch05.New), v3ch05.ErrNotAcquired, v3ch05.ErrStolen},
			{v4, single(v4ch05.New), v4ch05.ErrNotAcquired, v4ch05.ErrStolen},
			{v5, single(v5ch05.New), v5ch05.ErrNotAcquired, v5ch05.ErrStolen},
			releasedFair,
		},
	},
	{
		name:  "06",
		nodes: 3,
		current: version{
			"current", quorum(redlock.New),
			redlock.ErrNotAcquired, redlock.ErrStolen,
		},
		openWithHolder: quorum(redlock.New, redlock.WithHolder(holderName)),
		released: []version{
			{v1, quorum(v1ch06.New), v1ch06.ErrNotAcquired, v1ch06.ErrStolen},
			{v2, quorum(v2ch06.New), v2ch06.ErrNotAcquired, v2ch06.ErrStolen},
			{v3, quorum(v3ch06.New), v3ch06.ErrNotAcquired, v3ch06.ErrStolen},
			{v4, quorum(v4ch06.New), v4ch06.ErrNotAcquired, v4ch06.ErrStolen},
			{v5, quorum(v5ch06.New), v5ch06.ErrNotAcquired, v5ch06.ErrStolen},
		},
	},
	{
		name:  "07",
		nodes: 3,
		current: version{
			"current", quorum(failover.New),
			failover.ErrNotAcquired, failover.ErrStolen,
		},
		openWithHolder: quorum(failover.New, failover.WithHolder(holderName)),
		released: []version{
			{v1, quorum(v1ch07.New), v1ch07.ErrNotAcquired, v1ch07.ErrStolen},
			{v2, quorum(v2ch07.New), v2ch07.ErrNotAcquired, v2ch07.ErrStolen},
			{v3, quorum(v3ch07.New), v3ch07.ErrNotAcquired, v3ch07.ErrStolen},
			{v4, quorum(v4ch07.New), v4ch07.ErrNotAcquired, v4ch07.ErrStolen},
			{v5, quorum(v5ch07.New), v5ch07.ErrNotAcquired, v5ch07.ErrStolen},
		},
	},
}
