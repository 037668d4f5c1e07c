// Package fair is a Redis lock with a FIFO queue: clients acquire it in order of arrival.
//
// A client that finds the lock busy joins a queue in Redis. A release wakes the first waiter
// through pub/sub, and that waiter acquires the lock with its own command. Waiters also poll, which
// refreshes their queue entries and makes up for lost messages. While the lock is held, a watchdog
// renews its lease.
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
//   - Waiters acquire the lock in the order in which they joined the queue, each with a full TTL.
//     A waiter keeps its position whatever happens to its subscription.
//   - With the default backoff, a lost wake-up costs at most 0.5 s, and any number of crashed or
//     paused waiters together delay the others by at most 3.5 s.
//   - All waiters of one client share one extra connection.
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
//   - Locks without a queue on the same key are excluded, but can overtake the waiters. The order
//     is also lost when Redis loses its data, and can be during a slot migration.
//   - A waiter can lose its position if it cannot reach Redis for the TTL of its entry (see
//     [WithBackoff]), or if the reply that grants it the lock misses the request timeout.
//   - A waiter gives up its position two round trips and 5 ms before its deadline or
//     [WithMaxWait]. In a rush, the winner is a call whose wait is nearly over, so a deadline on Do
//     leaves its work almost no time. Limit the wait with WithMaxWait instead.
//   - A cancellation without a deadline gives no notice. If every waiter is cancelled just before
//     its turn, the lock can stay free, so set WithMaxWait below the callers' own timeout.
//   - While its slot migrates, TryLock can fail with TRYAGAIN, and Lock takes one attempt longer.
//   - Without permission for pub/sub, waiters have to rely on polling.
//   - The queue's scripts call TIME. Where that is forbidden, calls fail only under contention.
//
// Start reading at queue.go and waiter.go.
package fair
