package monitor_test

import (
	"context"
	"time"

	"example.com/redislock/07-failover-demo/monitor"
)

// fakeLocker returns a fixed result without using Redis.
type fakeLocker struct {
	lock *fakeLock
	err  error
}

func (f fakeLocker) TryLock(context.Context, string, time.Duration) (*fakeLock, error) {
	return f.lock, f.err
}

func (f fakeLocker) Lock(context.Context, string, time.Duration) (*fakeLock, error) {
	return f.lock, f.err
}

type fakeLock struct {
	lease     context.Context
	unlockErr error
}

func (l *fakeLock) Unlock(context.Context) error { return l.unlockErr }

func (l *fakeLock) Key() string { return "order:1" }

func (l *fakeLock) Context() context.Context { return l.lease }

func wrapFake(m *monitor.Monitor, lock *fakeLock) *monitor.Locker[*fakeLock] {
	return monitor.Wrap(m, "orders", fakeLocker{lock: lock}, monitor.Errors{})
}
