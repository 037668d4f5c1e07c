package locks

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

// A chapter's lock.go is a set of plain functions. This file puts them behind Locker, and
// small_chapters.go calls them.

var (
	errBusy    = errors.New("lock not acquired")
	errNotHeld = errors.New("lock not held")
)

// Small returns the lock in the chapter's lock.go, or c if it has none.
//
// Its Locker ignores [Options], and waits only in Do. Its Lock has a Context method from chapter 04
// on, and a Fence method that returns 0 before chapter 07.
func (c Chapter) Small() Chapter {
	funcs, ok := smallLocks[c.Dir]
	if !ok {
		return c
	}
	small := Chapter{
		Dir:        c.Dir,
		Nodes:      c.Nodes,
		HasFencing: c.HasFencing,
		IsSmall:    true,
		Open: func(nodes []redis.UniversalClient, _ Options) (Locker, error) {
			return smallLocker{funcs, nodes}, nil
		},
		ErrNotAcquired: errBusy,
		ErrNotHeld:     errNotHeld,
		ErrExpired:     errNotHeld,
		ErrStolen:      errNotHeld,
		ErrLockLost:    funcs.errLost,
	}
	if c.WithOwner != nil {
		small.WithOwner = func(ctx context.Context) context.Context {
			return context.WithValue(ctx, ownerKey{}, rand.Text())
		}
	}
	return small
}

// ownerKey is the context key of the owner that TryLock passes to chapter 05's Acquire.
type ownerKey struct{}

// fenceKey is the context key of the fencing token that chapter 07's Do passes to the work.
type fenceKey struct{}

// FenceFromContext returns the fencing token of the small lock whose Do created ctx, or 0.
func FenceFromContext(ctx context.Context) int64 {
	fence, _ := ctx.Value(fenceKey{}).(int64)
	return fence
}

// smallFuncs calls the functions of one lock.go.
type smallFuncs struct {
	acquire func(context.Context, request) (h hold, acquired bool, err error)
	do      func(context.Context, request, func(context.Context) error) error
	errLost error // nil in chapter 01
}

// request holds the arguments of one acquisition.
type request struct {
	nodes []redis.UniversalClient
	rdb   redis.UniversalClient // the first node
	name  string
	key   string
	token string
	ttl   time.Duration
}

// hold is what can be done with an acquired lock.
type hold struct {
	release func(context.Context) (released bool, err error)
	watch   func(context.Context) context.Context // nil before chapter 04
	fence   int64
}

type smallLocker struct {
	funcs smallFuncs
	nodes []redis.UniversalClient
}

func (l smallLocker) newRequest(name string, ttl time.Duration) request {
	return request{
		nodes: l.nodes,
		rdb:   l.nodes[0],
		name:  name,
		key:   "lock:" + name,
		token: rand.Text(),
		ttl:   ttl,
	}
}

// TryLock calls Acquire and Watch as Do would, but makes only one attempt.
func (l smallLocker) TryLock(ctx context.Context, name string, ttl time.Duration) (Lock, error) {
	h, acquired, err := l.funcs.acquire(ctx, l.newRequest(name, ttl))
	if !acquired {
		return nil, cmp.Or(err, errBusy)
	}
	lock := &smallLock{name: name, hold: h}
	if h.watch == nil {
		return lock, nil
	}
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
	return &watchedLock{smallLock: lock, held: h.watch(ctx), stopWatching: stop}, nil
}

func (l smallLocker) Lock(context.Context, string, time.Duration) (Lock, error) {
	return nil, errors.ErrUnsupported
}

func (l smallLocker) Do(
	ctx context.Context, name string, ttl time.Duration, work func(context.Context) error,
) error {
	return l.funcs.do(ctx, l.newRequest(name, ttl), work)
}

type smallLock struct {
	name string
	hold hold
}

func (l *smallLock) Key() string  { return l.name }
func (l *smallLock) Fence() int64 { return l.hold.fence }

func (l *smallLock) Unlock(ctx context.Context) error {
	released, err := l.hold.release(context.WithoutCancel(ctx))
	if !released {
		return cmp.Or(err, errNotHeld)
	}
	return nil
}

type watchedLock struct {
	*smallLock
	held         context.Context
	stopWatching context.CancelFunc
}

func (l *watchedLock) Context() context.Context { return l.held }

func (l *watchedLock) Unlock(ctx context.Context) error {
	l.stopWatching()
	return l.smallLock.Unlock(ctx)
}
