package locktest_test

import (
	"cmp"
	"errors"
	"time"
)

const (
	checkedAcquire = `
		local reply = redis.pcall('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2])
		if reply and reply.err then return reply end
		return redis.call('GET', KEYS[1]) == ARGV[1] and 1 or 0`
	uncheckedAcquire = `
		if redis.pcall('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return 1 end
		return redis.call('GET', KEYS[1]) == ARGV[1] and 1 or 0`

	checkedRenewal = `
		if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
		return redis.pcall('PEXPIRE', KEYS[1], ARGV[2])`
	uncheckedRenewal = `
		if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
		redis.pcall('PEXPIRE', KEYS[1], ARGV[2])
		return 1`
)

var (
	checksEveryPcall    = scripted(checkedAcquire, checkedRenewal)
	ignoresFailedSet    = scripted(uncheckedAcquire, checkedRenewal)
	ignoresFailedExpire = scripted(checkedAcquire, uncheckedRenewal)
)

// scripted returns a lock with a watchdog and a deadline. It is correct if its scripts are.
func scripted(acquire, renew string) parts {
	run := func(h hold, script string) error {
		ok, err := h.Redis.Eval(h.ctx, script, []string{h.Name}, h.token, h.TTL.Milliseconds()).Bool()
		if !ok {
			return cmp.Or(err, errNotHeld)
		}
		return nil
	}
	watch := func(h hold) {
		deadline := time.AfterFunc(h.TTL/2, h.lost)
		defer deadline.Stop()
		for h.sleep(h.TTL / 5) {
			if err := run(h, renew); err == nil {
				deadline.Reset(h.TTL / 2)
			} else if errors.Is(err, errNotHeld) {
				h.lost()
			}
		}
	}
	return parts{
		acquire:     func(h hold) error { return run(h, acquire) },
		watch:       watch,
		reportsLoss: true,
	}
}
