// Package migrating contains the code that docs/migrating.md shows.
package migrating

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	lock "example.com/redislock/07-failover-demo/production"
)

// raiseScript never lowers a counter. It compares strings, because Lua's numbers are exact only
// up to 2^53.
const raiseScript = `
local current, floor = redis.call('GET', KEYS[1]) or '0', ARGV[1]
if not string.match(current, '^%d+$') then
  return redis.error_reply('ERR the key does not hold a counter')
end
if #current < #floor or (#current == #floor and current < floor) then
  redis.call('SET', KEYS[1], floor)
end
return 1`

// carryOver makes the named lock's fencing tokens continue under a new key prefix, or on new
// servers. The nodes are those of the new locker, to. It is safe to repeat.
func carryOver(
	ctx context.Context, nodes []redis.UniversalClient, from, to *lock.Locker, name string,
) (err error) {
	// A fresh fence is larger than every earlier one, even if the nodes' counters differ.
	held, err := from.TryLock(ctx, name, 30*time.Second)
	if err != nil {
		return fmt.Errorf("acquire %q with the old locker: %w", name, err)
	}
	defer func() { err = errors.Join(err, held.Unlock(ctx)) }()

	key := to.CounterKey(name)
	for i, node := range nodes {
		if err := node.Eval(ctx, raiseScript, []string{key}, held.Fence()).Err(); err != nil {
			return fmt.Errorf("raise %q on node %d: %w", key, i+1, err)
		}
	}
	return nil
}
