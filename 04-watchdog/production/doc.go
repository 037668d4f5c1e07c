// Package watchdog is chapter 4: a Redis lock that renews its lease and reports its loss.
//
// While the lock is held, a watchdog goroutine keeps resetting the key's TTL. A crashed holder's
// key therefore expires soon, and a live holder can work for as long as it needs.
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
//   - A crashed holder blocks other clients for at most one TTL.
//
// # Limits
//
//   - A holder that is paused past its deadline can still write afterwards. Only a storage that
//     checks fencing tokens prevents that.
//   - After a pause, the lock's own context reports the loss at once, but contexts derived from it
//     only when a timer has run. A suspend of the machine may stop the monotonic clock, and the
//     loss is then noticed only when a renewal reaches Redis or the remaining lease has passed.
//   - A renewal waits for up to a third of the remaining lease, or the request timeout if that is
//     longer. With a slower Redis or an overloaded process, the holder loses the lock. A short
//     [WithRenewEvery] shortens that wait.
//   - A lock that is never released is renewed forever, unless [WithMaxHold] is set.
//   - A failover to a replica that has not received the key loses the lock. If the replica has
//     missed an Extend to a longer TTL, the key can expire while the lock's context is still valid.
//   - The lock is not reentrant: a nested Lock of the same name waits for itself.
//   - An acquire that gets no reply is rolled back when go-redis stops waiting for it, at the
//     client's ReadTimeout, and that is retried for 20 s. One that reaches Redis after its rollback
//     blocks the lock for one TTL, or restores a key that Redis had lost and so hides that loss.
//   - A release that times out is retried in the background for about 20 s, while the process runs.
//     A repeated Unlock waits for the retry in progress, and can time out behind it.
//   - Those retries take turns, so in an outage some are never sent, and their keys stay.
//   - Behind a proxy, calls for a dead shard occupy the pool that the other shards need.
//   - Each connection that has gone silent costs one timeout, so many of them fail a call or lose
//     the lock.
//   - A release that is resent, and no longer finds its token, cannot tell whether the lock had
//     been lost. Unlock then returns [ErrReleaseUnconfirmed], or [ErrNotHeld] after the deadline.
//
// Start reading at watchdog.go and context.go.
package watchdog
