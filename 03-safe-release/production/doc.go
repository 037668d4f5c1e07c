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
// The limits of the shared code apply too: see internal/lockcore.
//
//   - Work that outlives the TTL is not protected, and only Unlock reports it. A slow reply
//     to the acquire uses up part of the TTL.
//   - While Redis hangs, calls can outlast their context by the client's ReadTimeout.
//     ContextTimeoutEnabled makes go-redis honor deadlines, but not cancellation.
//   - A failover to a replica that has not received the key loses the lock.
//   - The lock is not reentrant: a nested Lock of the same name waits for itself.
//
// Start reading at locker.go, and then at scripts.go and release.go in internal/lockcore.
package saferelease
