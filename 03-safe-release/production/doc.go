// Package saferelease is chapter 3: a Redis lock with an atomic compare-and-delete release.
//
// Acquire and release are idempotent Lua scripts, so they are safe to retry after a lost reply.
//
// Create a [Locker] with [New], and run the critical section in [Locker.Do]:
//
//	err := locker.Do(ctx, "order:1234", 30*time.Second, func(ctx context.Context) error {
//		return ship(ctx, order) // must finish within the TTL
//	})
//
// [Locker.TryLock] and [Locker.Lock] return a [Lock] that the caller must release.
//
// # Guarantees
//
// On one Redis that keeps its data and whose clock does not jump:
//
//   - Mutual exclusion until the key expires or its holder releases it.
//   - Unlock never deletes another client's key, even if commands are delayed, lost or duplicated.
//   - A crashed holder blocks other clients for at most one TTL.
//
// # Limits
//
//   - Work that outlives the TTL is not protected, and only Unlock reports it. A slow reply
//     to the acquire uses up part of the TTL.
//   - While Redis hangs, calls can outlast their context by the client's ReadTimeout.
//     ContextTimeoutEnabled makes go-redis honor deadlines, but not cancellation.
//   - A failover to a replica that has not received the key loses the lock.
//   - The lock is not reentrant: a nested Lock of the same name waits for itself.
//   - An acquire that gets no reply is rolled back when go-redis stops waiting for it, at the
//     client's ReadTimeout, and that is retried for 20 s. One that reaches Redis after its rollback
//     blocks the lock for one TTL, or restores a key that Redis had lost and so hides that loss.
//   - A release that times out is retried in the background for about 20 s, while the process runs.
//     A repeated Unlock waits for the retry in progress, and can time out behind it.
//   - Those retries take turns, so in an outage some are never sent, and their keys stay.
//   - Behind a proxy, calls for a dead shard occupy the pool that the other shards need.
//   - Each connection that has gone silent costs one timeout, so many of them fail a call.
//   - A release that is resent, and no longer finds its token, cannot tell whether the lock had
//     been lost. Unlock then returns [ErrReleaseUnconfirmed], or [ErrNotHeld] after the deadline.
//
// Start reading at scripts.go and release.go.
package saferelease
