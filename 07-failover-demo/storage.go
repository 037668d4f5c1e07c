package failover

import (
	"context"
	"crypto/rand"
	"fmt"
	"sync/atomic"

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

// fenceCheck is the start of writeScript, so no pause can come between the check and the write.
const fenceCheck = `-- write: 1 accepted, 0 stale
local key, fence = KEYS[1], ARGV[1]
local highest = redis.call('HGET', key, 'fence') or 1 -- Fences start at 1.
if tonumber(fence) < tonumber(highest) then return 0 end`

// writeScript stores the fence and the value. A fence does not order one holder's own writes, so
// they are numbered: otherwise a delayed duplicate of the first could undo the second.
const writeScript = fenceCheck + `
local value, writer, seq = ARGV[2], ARGV[3], ARGV[4]
local sameWriter = redis.call('HGET', key, 'writer') == writer
if sameWriter and tonumber(seq) <= tonumber(redis.call('HGET', key, 'seq')) then return 1 end
redis.call('HSET', key, 'fence', fence, 'value', value, 'writer', writer, 'seq', seq)
return 1`

// lastSeq is the sequence number of this process's latest write.
var lastSeq atomic.Int64

// processID tells this process's sequence numbers from another's.
var processID = rand.Text()

// Write stores the named item's value, unless a later holder has read or written it. That is not an
// error, so check accepted. After a lost reply, it can be false although the value was stored.
//
// Writes with the same fence take effect in the order of their calls, if one process makes them.
func Write(ctx context.Context, storage redis.UniversalClient, name, value string,
	fence int64) (accepted bool, err error) {
	if err := checkClient(storage); err != nil {
		return false, err
	}
	writer := fmt.Sprintf("%s:%d", processID, fence) // One process can have several holders.
	seq := lastSeq.Add(1)
	return storage.Eval(ctx, writeScript, []string{"guard:" + name}, fence, value, writer, seq).Bool()
}
