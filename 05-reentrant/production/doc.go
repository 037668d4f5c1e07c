// Package reentrant is chapter 5: a Redis lock that its owner can acquire again without deadlock.
//
// [WithOwner] puts an owner into a context. Acquisitions with the same owner do not block each
// other, and the lock is free when all of them have been released. Without an owner the lock is not
// reentrant. A watchdog renews the lease of each acquisition.
//
// Create a [Locker] with [New], and run the critical section in [Locker.Do]:
//
//	err := locker.Do(ctx, "order:1234", 30*time.Second, func(ctx context.Context) error {
//		return ship(ctx, order) // ctx is cancelled if the lock is lost
//	})
//
// [Locker.TryLock] and [Locker.Lock] return a [Lock] that the caller must release.
//
// # Guarantees
//
// On one Redis that keeps its data and whose clock does not jump:
//
//   - Mutual exclusion between owners until [Lock.Context] is cancelled.
//   - If renewals fail, the context is cancelled before the key can expire. If the key is deleted
//     or overwritten, it is cancelled at the next renewal. With the default options, an outage that
//     ends two seconds before the deadline does not cost the lock.
//   - Calls return soon after their context is done, even if Redis hangs. Only an Unlock whose
//     context was done beforehand takes up to two seconds.
//   - Unlock never deletes another client's key, even if commands are delayed, lost or duplicated.
//   - A crashed holder blocks other clients for at most the longest TTL that it has requested.
//   - A nested acquisition never shortens the outer lease, and releasing it leaves the outer one
//     held. Acquire and release are idempotent.
//   - Unlock works when Redis is out of memory. If an Unlock fails, the owner's next release of
//     the same lock removes its token.
//   - This lock and a plain SET NX lock on the same key exclude each other.
//
// # Limits
//
// The limits of the shared code apply too: see internal/lockcore and its package renewal.
//
//   - A holder that is paused past its deadline can still write afterwards. Only a storage that
//     checks fencing tokens prevents that.
//   - A failover to a replica that has not received the key loses the lock. If the replica has
//     missed an Extend to a longer TTL, the key can expire while the lock's context is still valid.
//   - Goroutines that share an owner do not exclude each other.
//   - A nested acquisition's longer TTL stays on the key until the outer lease is renewed twice.
//   - A delayed duplicate of an acquire that succeeded adds a token that nothing releases. It
//     blocks other owners until this one neither holds nor acquires the lock for a whole TTL.
//
// Start reading at owner.go, scripts.go and entry.go.
package reentrant
