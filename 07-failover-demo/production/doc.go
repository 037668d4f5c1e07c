// Package failover is chapter 7: a Redlock that issues fencing tokens.
//
// No lock can stop a holder that pauses past its deadline and then writes. [Lock.Fence] returns a
// number that increases with each acquisition, so that the storage can reject the stale write;
// [Guard] is such a storage. The lock is held on a majority of independent Redis nodes, which may
// be just one, and a watchdog renews its lease.
//
// Create a [Locker] with [New], and run the critical section in [Locker.Do]:
//
//	err := locker.Do(ctx, "order:1234", 30*time.Second, func(ctx context.Context) error {
//		return guard.Write(ctx, "order:1234", "shipped", FromContext(ctx).Fence())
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
//   - No two acquisitions of a lock have the same fencing token, and one that begins after another
//     has completed gets a larger one. Tokens are exact over the whole range of int64.
//
// # Limits
//
// The limits of the shared code apply too: see internal/lockcore and its packages renewal and
// quorum.
//
//   - A fencing token protects only a storage that checks it.
//   - If a key expires during an acquisition, that acquisition can complete after a later one,
//     with a smaller token, which the storage rejects.
//   - A token is the counter or the client's clock in microseconds since 2025, whichever is higher.
//     If nodes lose their counters, tokens can go back or repeat if an earlier client's clock was
//     ahead of the next one's.
//   - Every name leaves a counter on each node, so check that an ID exists before locking it.
//   - The lock is not reentrant: a nested Lock of the same name waits for itself.
//
// Start reading at fence.go and guard.go.
package failover
