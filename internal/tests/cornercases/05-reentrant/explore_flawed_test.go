package reentrant_test

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"
)

// This file has common but flawed designs for a reentrant lock. The search in explore_test.go must
// find a counterexample for each.

const deleteIfOwnerScript = `-- release: delete the owner's key
local value = redis.call('GET', KEYS[1])
if value and string.sub(value, 1, 32) == ARGV[1] then redis.call('DEL', KEYS[1]) end`

// innerDeletes treats every release as the last one.
func innerDeletes(s scripts) protocol {
	return protocol{
		acquire: s.acquire,
		release: func(o *owner, _ string) { _, _ = o.eval(deleteIfOwnerScript, o.id) },
	}
}

// freshUUID treats every call as a new owner.
func freshUUID(s scripts) protocol {
	return protocol{
		acquire: func(o *owner, token string) (bool, error) { return s.acquireAs(o, token, token) },
		release: s.release,
	}
}

// localCounter contacts Redis only for the first acquire and the last release.
func localCounter(s scripts) protocol {
	return protocol{
		acquire: func(o *owner, token string) (bool, error) {
			if o.depth == 0 {
				return s.acquire(o, token)
			}
			o.Work() // time may pass before the nested call
			return true, nil
		},
		release: func(o *owner, _ string) {
			if o.depth == 0 {
				_, _ = o.eval(deleteIfOwnerScript, o.id)
			}
		},
	}
}

// twoKeys keeps the hold count in a second key and does not update the two atomically.
func twoKeys() protocol {
	const countKey = redisKey + ":depth"
	return protocol{
		acquire: func(o *owner, _ string) (bool, error) {
			if o.setNX(o.id) == redis.Nil && o.Redis().Get(ctx, redisKey).Val() != o.id {
				return false, nil
			}
			return true, o.Redis().Incr(ctx, countKey).Err()
		},
		release: func(o *owner, _ string) {
			if o.Redis().Decr(ctx, countKey).Val() == 0 {
				o.Redis().Del(ctx, redisKey)
			}
		},
	}
}

// getThenSet stores "owner:count" and updates it with a non-atomic read-modify-write.
func getThenSet() protocol {
	read := func(o *owner) (count int, owned bool) {
		id, digits, _ := strings.Cut(o.Redis().Get(ctx, redisKey).Val(), ":")
		count, _ = strconv.Atoi(digits)
		return count, id == o.id
	}
	write := func(o *owner, count int) error {
		return o.Redis().Set(ctx, redisKey, fmt.Sprintf("%s:%d", o.id, count), ttl).Err()
	}
	return protocol{
		acquire: func(o *owner, _ string) (bool, error) {
			if err := o.setNX(o.id + ":1"); err != redis.Nil {
				return err == nil, err
			}
			count, owned := read(o)
			if !owned {
				return false, nil
			}
			return true, write(o, count+1)
		},
		release: func(o *owner, _ string) {
			count, owned := read(o)
			if !owned {
				return
			}
			if count > 1 {
				_ = write(o, count-1)
				return
			}
			o.Redis().Del(ctx, redisKey)
		},
	}
}

const hashAcquireScript = `-- acquire: increment the owner's count
if redis.call('EXISTS', KEYS[1]) == 1 and redis.call('HEXISTS', KEYS[1], ARGV[1]) == 0 then
  return 0
end
redis.call('HINCRBY', KEYS[1], ARGV[1], 1)
return redis.call('PEXPIRE', KEYS[1], ARGV[2])`

const hashReleaseScript = `-- release: decrement the owner's count
if redis.call('HEXISTS', KEYS[1], ARGV[1]) == 0 then return 0 end
if redis.call('HINCRBY', KEYS[1], ARGV[1], -1) == 0 then redis.call('DEL', KEYS[1]) end
return 1`

// hashCounter keeps the hold count in a hash field. Its scripts are atomic but not idempotent,
// and the count does not record which acquisitions it includes.
func hashCounter() protocol {
	return protocol{
		acquire: func(o *owner, _ string) (bool, error) {
			reply, err := o.eval(hashAcquireScript, o.id, ttl.Milliseconds())
			return err == nil && reply == int64(1), err
		},
		release: func(o *owner, _ string) { _, _ = o.eval(hashReleaseScript, o.id) },
	}
}
