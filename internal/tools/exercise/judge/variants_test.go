package judge

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	ch03 "example.com/redislock/03-safe-release"
	ch04 "example.com/redislock/04-watchdog"
	ch05 "example.com/redislock/05-reentrant"
	ch07 "example.com/redislock/07-failover-demo"
)

// While Redis hangs, these renewals fill the pool, and the later ones wait for a connection.
func TestWatchMayStartManyConcurrentRenewals(t *testing.T) {
	expectAccepted(t, Lock04{ch04.Acquire, ch04.Renew, watchConcurrently, ch04.ErrLost})
}

func watchConcurrently(ctx context.Context, rdb redis.UniversalClient, key, token string,
	deadline time.Time, ttl time.Duration) context.Context {
	ctx, cancel := context.WithCancelCause(ctx)
	expiry := time.AfterFunc(time.Until(deadline), func() { cancel(ch04.ErrLost) })
	renew := func(sent time.Time) {
		renewed, err := ch04.Renew(ctx, rdb, key, token, ttl)
		if renewed {
			expiry.Reset(time.Until(sent.Add(ttl - ttl/50)))
		} else if err == nil {
			cancel(ch04.ErrLost)
		}
	}
	go func() {
		for {
			select {
			case now := <-time.After(ttl / 30):
				go renew(now)
			case <-ctx.Done():
				return
			}
		}
	}()
	return ctx
}

func TestResentNestedAcquireMayKeepOrExtendTheTTL(t *testing.T) {
	for _, onResend := range []string{"", "redis.call('PEXPIRE', KEYS[1], ARGV[2], 'GT')"} {
		script := `
			if redis.call('HEXISTS', KEYS[1], ARGV[1]) == 1 then ` + onResend + ` return 1 end
			local owner = redis.call('HVALS', KEYS[1])[1]
			if owner and owner ~= ARGV[3] then return 0 end
			redis.call('HSET', KEYS[1], ARGV[1], ARGV[3])
			redis.call('PEXPIRE', KEYS[1], ARGV[2], owner and 'GT' or 'NX')
			return 1`
		acquire := func(ctx context.Context, rdb redis.UniversalClient, key, owner, token string,
			ttl time.Duration) (time.Time, bool, error) {
			deadline := time.Now().Add(ttl - ttl/50)
			acquired, err := rdb.Eval(ctx, script, []string{key}, token, ttl.Milliseconds(), owner).Bool()
			if !time.Now().Before(deadline) {
				return deadline, false, errors.New("late reply")
			}
			return deadline, acquired, err
		}
		expectAccepted(t, Lock05{acquire, ch05.Release, ch05.Renew})
	}
}

func TestAcquireMayUseACheckedPcall(t *testing.T) {
	const script = `
		local reply = redis.pcall('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2])
		if reply and reply.err then return reply end
		return redis.call('GET', KEYS[1]) == ARGV[1] and 1 or 0`
	acquire := func(ctx context.Context, rdb redis.UniversalClient, key, token string,
		ttl time.Duration) (bool, error) {
		return rdb.Eval(ctx, script, []string{key}, token, ttl.Milliseconds()).Bool()
	}
	expectAccepted(t, Lock03{acquire, ch03.Release})
}

// The reference solution has no floor, and the chapter's lock.go stores it in a second round.
func TestAcquireScriptMayRaiseTheCounterToAClock(t *testing.T) {
	const clientsClock, serversClock = "ARGV[3]", "redis.call('TIME')[1] .. '000000'"
	for _, floor := range []string{clientsClock, serversClock} {
		script := `
			local floor = ` + floor + `
			if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then
				if redis.call('INCR', KEYS[2]) < tonumber(floor) then
					redis.call('SET', KEYS[2], floor)
				end
			end
			return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('GET', KEYS[2]) or 0`
		acquire := func(ctx context.Context, nodes []redis.UniversalClient, key, token string,
			ttl time.Duration) (ch07.Grant, bool, error) {
			now := time.Now()
			fence, err := nodes[0].Eval(ctx, script, []string{key, key + ":fence"},
				token, ttl.Milliseconds(), now.UnixMicro()).Int64()
			grant := ch07.Grant{Fence: fence, Deadline: now.Add(ttl - ttl/50)}
			if !time.Now().Before(grant.Deadline) {
				return grant, false, errors.New("late reply")
			}
			return grant, fence > 0, err
		}
		expectAccepted(t, Lock07[ch07.Grant]{acquire, ch07.Read, ch07.Write})
	}
}
