// Package exercise is the reference solution to the exercise of chapter 06.
package exercise

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

// Acquire makes one attempt to store token at key on independent nodes. If it
// succeeds, the holder may work until deadline.
//
//   - It succeeds if a majority of all nodes grants the lock.
//   - It never changes another client's key, and its own expire after ttl.
//   - It returns within a second even if nodes hang. Healthy nodes reply
//     within 10 ms, and the clients honour context deadlines.
//   - The deadline is at least 1% of ttl before the first key can expire, to
//     allow for clock drift. If it has already passed, Acquire fails.
//   - A failed attempt removes its keys, even where a reply was lost.
func Acquire(ctx context.Context, nodes []*redis.Client, key, token string,
	ttl time.Duration) (deadline time.Time, acquired bool) {
	deadline = time.Now().Add(ttl - ttl/100)
	set := []any{"SET", key, token, "NX", "PX", ttl.Milliseconds()}
	votes := broadcast(ctx, nodes, set...)
	if votes > len(nodes)/2 && time.Now().Before(deadline) {
		return deadline, true
	}
	Release(context.WithoutCancel(ctx), nodes, key, token)
	return time.Time{}, false
}

// Release atomically deletes key on every reachable node where it holds token.
// It returns within a second even if nodes hang.
func Release(ctx context.Context, nodes []*redis.Client, key, token string) {
	const script = `
		if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
		return redis.call('DEL', KEYS[1])`
	broadcast(ctx, nodes, "EVAL", script, 1, key, token)
}

// broadcast sends a command to all nodes in parallel and counts the successes.
func broadcast(ctx context.Context, nodes []*redis.Client, args ...any) int {
	ctx, cancel := context.WithTimeout(ctx, 50*time.Millisecond)
	defer cancel()
	results := make(chan error)
	for _, node := range nodes {
		go func() { results <- node.Do(ctx, args...).Err() }()
	}
	succeeded := 0
	for range nodes {
		if err := <-results; err == nil {
			succeeded++
		}
	}
	return succeeded
}
