package main

import (
	"context"
	"slices"
	"time"

	bsm "github.com/bsm/redislock"
	"github.com/go-redsync/redsync/v4"
	"github.com/redis/rueidis/rueidislock"

	"example.com/redislock/internal/harness/locks"
)

// faultKey is the name of the lock in every fault case.
const faultKey = "order:1"

// subject is one column of the fault table: a lock with its default timeouts.
type subject struct {
	name      string
	quorum    bool // supports several nodes
	ownClient bool // does not use go-redis, and cannot connect through the proxy
	open      func(*faultEnv) acquireLeaseFunc
}

// acquireLeaseFunc waits for faultKey.
type acquireLeaseFunc func(ctx context.Context, ttl time.Duration) (lease, error)

// lease is a held lock.
type lease struct {
	release releaseFunc
	lost    <-chan struct{} // nil if the lock cannot report a loss
}

// awaitLoss reports whether the lock tells its holder that the lease is lost.
func (l lease) awaitLoss() bool {
	if l.lost == nil {
		return false
	}
	select {
	case <-l.lost:
		return true
	case <-time.After(4 * shortTTL):
		return false
	}
}

var subjects = slices.Concat(chapterSubjects, librarySubjects)

var chapterSubjects = []subject{
	chapterSubject(locks.Production03),
	chapterSubject(locks.Production04),
	chapterSubject(locks.Production05),
	chapterSubject(locks.Production06),
	chapterSubject(locks.Production07),
}

var librarySubjects = []subject{
	{name: "redsync", quorum: true, open: openRedsync},
	{name: "bsm/redislock", open: openBSM},
	{name: "rueidislock", ownClient: true, open: openRueidis},
}

func chapterSubject(ch locks.Chapter) subject {
	open := func(env *faultEnv) acquireLeaseFunc {
		l, err := ch.Open(env.pools, locks.Options{})
		must(env.t, err)
		return openChapter(l)
	}
	return subject{name: ch.Number() + " production", quorum: ch.Nodes > 1, open: open}
}

func openChapter(l locks.Locker) acquireLeaseFunc {
	return func(ctx context.Context, ttl time.Duration) (lease, error) {
		held, err := l.Lock(ctx, faultKey, ttl)
		if err != nil {
			return lease{}, err
		}
		if renewed, ok := held.(locks.Lease); ok {
			return lease{release: held.Unlock, lost: renewed.Context().Done()}, nil
		}
		return lease{release: held.Unlock}, nil
	}
}

func openRedsync(env *faultEnv) acquireLeaseFunc {
	rs := newRedsync(env.pools)
	return func(ctx context.Context, ttl time.Duration) (lease, error) {
		m := rs.NewMutex(faultKey, redsync.WithExpiry(ttl))
		release := func(ctx context.Context) error {
			_, err := m.UnlockContext(ctx)
			return err
		}
		return lease{release: release}, m.LockContext(ctx)
	}
}

func openBSM(env *faultEnv) acquireLeaseFunc {
	locker := bsm.New(env.pools[0])
	return func(ctx context.Context, ttl time.Duration) (lease, error) {
		held, err := locker.Obtain(ctx, faultKey, ttl, &bsm.Options{RetryStrategy: &bsmBackoff{}})
		return lease{release: held.Release}, err
	}
}

// openRueidis connects up front, because NewLocker blocks on a hung server and that time must not
// be charged to the acquire. A Locker has a fixed TTL, so there is one for each TTL in use.
func openRueidis(env *faultEnv) acquireLeaseFunc {
	lockers := map[time.Duration]rueidislock.Locker{}
	for _, ttl := range []time.Duration{defaultTTL, shortTTL} {
		locker, err := rueidislock.NewLocker(rueidisOptions(env.nodes[0].Addr(), ttl))
		must(env.t, err)
		env.t.Cleanup(locker.Close)
		lockers[ttl] = locker
	}
	return func(ctx context.Context, ttl time.Duration) (lease, error) {
		// rueidislock can wait forever after a request has timed out.
		ctx, cancel := context.WithCancel(ctx)
		giveUp := time.AfterFunc(maxWait, cancel)
		defer giveUp.Stop()
		held, unlock, err := lockers[ttl].WithContext(ctx, faultKey)
		if err != nil {
			return lease{}, err
		}
		return lease{release: infallibleRelease(unlock), lost: held.Done()}, nil
	}
}
