package fencing

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// deleteScript compares and deletes atomically, or it could delete a fence that was just issued.
const deleteScript = `-- delete counter: 1 deleted, 0 kept or missing
local counter, limit = KEYS[1], ARGV[1]
local value = redis.call('GET', counter)
if not value or tonumber(value) >= tonumber(limit) then return 0 end
return redis.call('DEL', counter)`

// DeleteOldCounter deletes one node's counter, such as "fence:{lock:order:1}", if it is more than
// a day behind this machine's clock. The next fence then comes from a client's clock, and is higher
// unless that clock is a day behind this one.
func DeleteOldCounter(ctx context.Context, node redis.UniversalClient,
	counterKey string) (deleted bool, err error) {
	if !strings.HasPrefix(counterKey, "fence:") {
		return false, fmt.Errorf("key %q is not a fencing counter", counterKey)
	}
	epoch := time.Date(2025, time.January, 1, 0, 0, 0, 0, time.UTC) // as in the lock's fenceFloor
	limit := time.Since(epoch) - 24*time.Hour
	return node.Eval(ctx, deleteScript, []string{counterKey}, limit.Microseconds()).Bool()
}
