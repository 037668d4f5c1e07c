package failover

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/lockcore"
)

// ErrStale means that the storage has seen a larger fencing token, from a later holder.
var ErrStale = errors.New("stale fencing token")

// guardScript atomically checks the fencing token, records it, and stores the value if one is
// given. The hash never expires, because a guard that forgets its token accepts stale writes.
//
// A delayed send of one write must not undo the writer's next, so the script skips a write whose
// sequence number that writer has passed.
const guardScript = `-- guard: {1, the value}, or {0, the largest token seen}` + luaLess + `
local key, fence, value, writer, seq = KEYS[1], ARGV[1], ARGV[2], ARGV[3], ARGV[4]
local seen = redis.call('HGET', key, 'fence') or '0'
if less(fence, seen) then
  return {0, seen}
end
redis.call('HSET', key, 'fence', fence)
if value then
  local sameWriter = redis.call('HGET', key, 'writer') == writer
  if not sameWriter or less(redis.call('HGET', key, 'seq'), seq) then
    redis.call('HSET', key, 'value', value, 'writer', writer, 'seq', seq)
  end
end
return {1, redis.call('HGET', key, 'value') or ''}`

// These identify this process and number its writes, across all Guards.
var (
	processID = rand.Text()
	lastSeq   atomic.Int64
)

// A Guard is a key-value store on one Redis that checks fencing tokens. It rejects any read or
// write with a smaller token than the largest that it has seen for the key.
//
// Writes with the same token take effect in the order of their calls, unless several processes
// share that token. A Guard is as durable as its Redis, and safe for concurrent use.
type Guard struct {
	rdb       redis.UniversalClient
	clientErr error // why rdb must not be used
}

// NewGuard returns a Guard that stores its values in rdb. It does not contact Redis.
// With a client that [New] would reject, every read and write fails.
func NewGuard(rdb redis.UniversalClient) *Guard {
	return &Guard{rdb: rdb, clientErr: lockcore.CheckClient(rdb)}
}

// Read returns the value of key, "" if there is none, or an error that matches [ErrStale].
// It records the fencing token, so that no earlier holder can change the value after this read.
func (g *Guard) Read(ctx context.Context, key string, fence int64) (string, error) {
	req := lockcore.NewRequest(g.rdb, guardScript, guardKeys(key), fence)
	value, err := g.send(ctx, req, fence)
	if err != nil {
		return "", lockcore.OpError("guard", key, err)
	}
	return value, nil
}

// Write stores a value. If the error matches [ErrStale], nothing was stored. After any other error
// the value may have been stored, and the holder may write it again.
func (g *Guard) Write(ctx context.Context, key, value string, fence int64) error {
	writer := fmt.Sprintf("%s:%d", processID, fence) // one process can have several holders
	seq := lastSeq.Add(1)
	req := lockcore.NewRequest(g.rdb, guardScript, guardKeys(key), fence, value, writer, seq)
	_, err := g.send(ctx, req, fence)
	if errors.Is(err, ErrStale) && req.MayHaveRun {
		// The first send may have been accepted, so the error must not match ErrStale.
		err = fmt.Errorf("a reply was lost, and the retry failed: %v", err)
		err = lockcore.MarkUnknownOutcome(err)
	}
	if err != nil {
		return lockcore.OpError("guard", key, err)
	}
	return nil
}

func guardKeys(key string) []string {
	return []string{"guard:" + key}
}

// send sends a request for guardScript and returns the stored value.
func (g *Guard) send(ctx context.Context, req *lockcore.Request, fence int64) (string, error) {
	if g.clientErr != nil {
		return "", g.clientErr
	}
	if fence < 1 {
		return "", fmt.Errorf("invalid fencing token %d", fence)
	}
	reply, err := req.Send(ctx)
	if err != nil {
		lockcore.RethrowPanic(err)
		return "", lockcore.WithContextError(ctx, err)
	}
	return parseGuardReply(reply, fence)
}

func parseGuardReply(reply any, fence int64) (string, error) {
	const accepted, rejected int64 = 1, 0

	values, _ := reply.([]any)
	if len(values) != 2 {
		return "", lockcore.UnexpectedReply(reply)
	}
	switch text, ok := values[1].(string); {
	case ok && values[0] == accepted:
		return text, nil
	case ok && values[0] == rejected:
		return "", fmt.Errorf("%w: %d is older than %s", ErrStale, fence, text)
	default:
		return "", lockcore.UnexpectedReply(reply)
	}
}
