// Package watchdog is chapter 4: a Redis lock that renews its lease and reports its loss.
//
// While the lock is held, a watchdog keeps resetting the key's TTL. A crashed holder's key
// therefore expires soon, and a live holder can work for as long as it needs.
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
//   - Mutual exclusion until [Lock.Context] is cancelled.
//   - If renewals fail, the context is cancelled before the key can expire. If the key is deleted
//     or overwritten, it is cancelled at the next renewal. With the default options, an outage that
//     ends two seconds before the deadline does not cost the lock.
//   - Calls return soon after their context is done, even if Redis hangs. Only an Unlock whose
//     context was done beforehand takes up to two seconds.
//   - Unlock never deletes another client's key, even if commands are delayed, lost or duplicated.
//   - A crashed holder blocks other clients for at most the longest TTL that it has requested.
//
// # Limits
//
// The limits of the shared code apply too: see internal/lockcore and its package renewal.
//
//   - A holder that is paused past its deadline can still write afterwards. Only a storage that
//     checks fencing tokens prevents that.
//   - A failover to a replica that has not received the key loses the lock. If the replica has
//     missed an Extend to a longer TTL, the key can expire while the lock's context is still valid.
//   - The lock is not reentrant: a nested Lock of the same name waits for itself.
//
// Start reading at locker.go, and then at internal/lockcore/renewal.
package watchdog
