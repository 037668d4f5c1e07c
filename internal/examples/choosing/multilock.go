package choosing

import (
	"context"
	"slices"
	"time"
)

type workFunc = func(context.Context) error

// doFunc is the Do method of production lock 04, 05 or 06, or of the fair lock.
type doFunc func(ctx context.Context, key string, ttl time.Duration, work workFunc) error

// doAll runs work while holding all keys. It nests one Do per key, so it acquires in sorted order
// and releases in reverse, also on failure.
func doAll(ctx context.Context, do doFunc, ttl time.Duration, keys []string, work workFunc) error {
	sorted := slices.Sorted(slices.Values(keys))
	sorted = slices.Compact(sorted) // a duplicate key would deadlock on itself
	for _, key := range slices.Backward(sorted) {
		inner := work
		work = func(ctx context.Context) error { return do(ctx, key, ttl, inner) }
	}
	return work(ctx)
}
