// Package redlock is chapter 6: a lock on a quorum of independent Redis nodes (Redlock).
//
// Replication is asynchronous, so a failover can lose a lock that is stored on one server. Here a
// client holds the lock while a majority of the nodes store its token, and a minority may fail.
// While the lock is held, a watchdog renews its lease.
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
// Provided that no node loses data and that all clocks run at about the same rate:
//
//   - Mutual exclusion until [Lock.Context] is cancelled.
//   - If renewals fail, the context is cancelled before the key can expire. If the key is deleted
//     or overwritten, it is cancelled at the next renewal, or at the deadline if nodes that are
//     down or silent could complete the majority. With the default options, an outage that ends two
//     seconds before the deadline does not cost the lock.
//   - Calls return soon after their context is done, even if Redis hangs. Only an Unlock whose
//     context was done beforehand takes up to two seconds.
//   - Unlock never deletes another client's key, even if commands are delayed, lost or duplicated.
//   - A crashed holder blocks other clients for at most the longest TTL that it has requested.
//   - A call returns as soon as its result is certain. The remaining nodes finish in the
//     background, so they can lack the key just after TryLock, or have it just after Unlock.
//     Call [Locker.WaitForReleases] before the process exits.
//   - A failed attempt is rolled back on every node on which it may have created the key.
//
// # Limits
//
// The limits of the shared code apply too: see internal/lockcore and its packages renewal and
// quorum.
//
//   - A holder that is paused past its deadline can still write afterwards. Only a storage that
//     checks fencing tokens prevents that.
//   - The lock is not reentrant: a nested Lock of the same name waits for itself.
//
// Start reading at locker.go, and then at internal/lockcore/quorum.
package redlock
