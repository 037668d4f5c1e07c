package locks

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

// A chapter's lock.go is a set of plain functions. This file puts them behind Locker, and
// small_chapters.go calls them.

// Small returns the lock in the chapter's lock.go, or c if it has none.
//
// Its Locker ignores [Options], and waits only in Do. From chapter 04 on, its Lock is the chapter's
// Lease, which has a Context method.
func (c Chapter) Small() Chapter {
	funcs, ok := smallLocks[c.Dir]
	if !ok {
		return c
	}
	return Chapter{
		Dir:         c.Dir,
		Nodes:       c.Nodes,
		HasFencing:  c.HasFencing,
		IsReentrant: c.IsReentrant,
		IsSmall:     true,
		Open: func(nodes []redis.UniversalClient, _ Options) (Locker, error) {
			return smallLocker{funcs, nodes}, nil
		},
		ErrNotAcquired: funcs.errBusy,
		ErrNotHeld:     funcs.errLost,
		ErrExpired:     funcs.errLost,
		ErrStolen:      funcs.errLost,
		ErrLockLost:    funcs.errLost,
	}
}

// Nested returns the context for a call that is nested in outer, which was acquired with ctx. A
// production lock finds its owner in ctx, but a small lock in the outer Lease's context.
func Nested(ctx context.Context, outer Lock) context.Context {
	if lease, ok := outer.(*smallLease); ok {
		return context.WithoutCancel(lease.Context())
	}
	return ctx
}

// fenceKey is the context key of the fencing token that chapter 07's Do passes to the work.
type fenceKey struct{}

// FenceFromContext returns the fencing token of the small lock whose Do created ctx, or 0.
func FenceFromContext(ctx context.Context) int64 {
	fence, _ := ctx.Value(fenceKey{}).(int64)
	return fence
}

// smallFuncs calls the functions of one lock.go.
type smallFuncs struct {
	tryLock func(context.Context, request) (Lock, error)
	do      func(context.Context, request, func(context.Context) error) error
	errBusy error
	errLost error // nil in chapter 01
}

// request holds the arguments of one call.
type request struct {
	nodes []redis.UniversalClient
	rdb   redis.UniversalClient // the first node
	name  string
	ttl   time.Duration
}

type smallLocker struct {
	funcs smallFuncs
	nodes []redis.UniversalClient
}

func (l smallLocker) TryLock(ctx context.Context, name string, ttl time.Duration) (Lock, error) {
	return l.funcs.tryLock(ctx, request{l.nodes, l.nodes[0], name, ttl})
}

func (l smallLocker) Lock(context.Context, string, time.Duration) (Lock, error) {
	return nil, errors.ErrUnsupported
}

func (l smallLocker) Do(
	ctx context.Context, name string, ttl time.Duration, work func(context.Context) error,
) error {
	return l.funcs.do(ctx, request{l.nodes, l.nodes[0], name, ttl}, work)
}

// chapterLease is the Lease of any lock.go.
type chapterLease interface {
	Context() context.Context
	Unlock(context.Context) error
}

// smallLease makes a Lease a Lock.
type smallLease struct {
	chapterLease
	name string
}

// asLock converts the results of a chapter's TryLock.
func (r request) asLock(lease chapterLease, err error) (Lock, error) {
	if err != nil {
		return nil, err
	}
	return &smallLease{lease, r.name}, nil
}

func (l *smallLease) Key() string { return l.name }

func (l *smallLease) Fence() int64 {
	if fenced, ok := l.chapterLease.(interface{ Fence() int64 }); ok {
		return fenced.Fence()
	}
	return 0
}

// plainLock is a lock of chapters 01 to 03, which have Acquire and Release but no Lease.
type plainLock struct {
	name    string
	release func(context.Context) (released bool, err error)
	errLost error
}

func (l *plainLock) Key() string { return l.name }

func (l *plainLock) Unlock(ctx context.Context) error {
	released, err := l.release(context.WithoutCancel(ctx))
	if !released {
		return cmp.Or(err, l.errLost)
	}
	return nil
}
