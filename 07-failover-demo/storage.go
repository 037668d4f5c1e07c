package failover

import (
	"context"

	"github.com/redis/go-redis/v9"
)

// The storage is a separate Redis that knows nothing about the lock. Each item is a hash under
// "guard:" and its name, with a value and the highest fence that has read or written it.

// readScript records the fence, so that an earlier holder cannot change what this one has read.
const readScript = `-- read: the value, or ''
local key, fence = KEYS[1], ARGV[1]
local highest = redis.call('HGET', key, 'fence') or 0
if tonumber(fence) > tonumber(highest) then redis.call('HSET', key, 'fence', fence) end
return redis.call('HGET', key, 'value') or ''`

// Read returns the named item's value, or "" if there is none. It does not report a stale fence;
// only Write does.
func Read(ctx context.Context, storage redis.UniversalClient, name string,
	fence int64) (value string, err error) {
	if err := checkClient(storage); err != nil {
		return "", err
	}
	return storage.Eval(ctx, readScript, []string{"guard:" + name}, fence).Text()
}

// writeScript checks the fence and writes atomically, so no pause can come between the two.
const writeScript = `-- write: 1 written, 0 stale
local key, fence, value = KEYS[1], ARGV[1], ARGV[2]
local highest = redis.call('HGET', key, 'fence') or 1 -- Fences start at 1.
if tonumber(fence) < tonumber(highest) then return 0 end
redis.call('HSET', key, 'fence', fence, 'value', value)
return 1`

// Write stores the named item's value, unless a later holder has read or written it. That is not an
// error, so check accepted. After a lost reply, it can be false although the value was stored.
//
// The fence orders holders, not one holder's writes: a delayed duplicate of the first write can
// undo the second. If that would do harm, write only the final value.
func Write(ctx context.Context, storage redis.UniversalClient, name, value string,
	fence int64) (accepted bool, err error) {
	if err := checkClient(storage); err != nil {
		return false, err
	}
	return storage.Eval(ctx, writeScript, []string{"guard:" + name}, fence, value).Bool()
}
