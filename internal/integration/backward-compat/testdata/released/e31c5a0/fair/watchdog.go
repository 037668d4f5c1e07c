package fair

import (
	"context"
	"time"
)

// keep renews the lease until it ends. It runs in a goroutine of its own, which begins with the first renewal, and nobody else
// renews.
func (lock *Lock) keep(renewal extension) {
	defer close(lock.kept)
	ttl := lock.lease.validity().ttl
	for lock.ctx.Err() == nil { // neither has somebody called Unlock, nor has the lease come to its end
		err := <-inBackground(func() error { return lock.renew(renewal) }) // so this goroutine stays small
		lock.ctx.renewed(err)
		if err == nil || renewal.ttl < ttl { // a shorter ttl counts even if nobody knows whether Redis has got it
			ttl = renewal.ttl
		}
		if renewal.byExtend() {
			renewal.result <- err
		}
		renewal = extension{ctx: lock.ctx, ttl: ttl}
		select {
		case <-time.After(time.Until(lock.nextRenewal())):
		case renewal = <-lock.extensions: // somebody has called Extend
		case <-lock.ctx.Done():
		}
	}
}

// nextRenewal comes when a third of the ttl is over. If it is over already, Redis is in trouble: then the next comes after a third
// of what is left, and so ever sooner.
func (lock *Lock) nextRenewal() time.Time {
	now, valid := time.Now(), lock.lease.validity()
	every := lock.locker.interval(valid.ttl)
	next := valid.start.Add(every)
	if !next.After(now) {
		next = now.Add(max(min(every, valid.until().Sub(now)/3), 10*time.Millisecond))
	}
	if next.After(valid.until()) {
		return valid.until()
	}
	return next
}

// renew asks Redis to start the ttl again.
func (lock *Lock) renew(renewal extension) error {
	valid := lock.lease.validity()
	limit := lock.locker.renewalTime(valid)
	if renewal.byExtend() { // somebody waits
		limit = lock.locker.timeout(min(renewal.ttl, valid.ttl))
	}
	ctx, cancel := within(context.WithoutCancel(renewal.ctx), min(limit, time.Until(valid.until())))
	defer cancel()
	defer context.AfterFunc(lock.ctx, cancel)()
	return lock.lease.renew(ctx, min(renewal.ttl, time.Until(lock.ctx.holdEnd))) // the key ends with the longest hold
}
