// Package failover is chapter 7: a Redlock that issues fencing tokens.
//
// No lock can stop a holder that pauses past its deadline and then writes. [Lock.Fence] returns a
// number that increases with each acquisition, so that the storage can reject the stale write;
// [Guard] is such a storage. The lock is held on a majority of independent Redis nodes, which may
// be just one, and a watchdog goroutine renews its lease.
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
//     or overwritten, it is cancelled at the next renewal. With the default options, an outage that
//     ends two seconds before the deadline does not cost the lock.
//   - Calls return soon after their context is done, even if Redis hangs. Only an Unlock whose
//     context was done beforehand takes up to two seconds.
//   - Unlock never deletes another client's key, even if commands are delayed, lost or duplicated.
//   - A crashed holder blocks other clients for at most one TTL.
//   - A call returns as soon as its result is certain. The remaining nodes finish in the
//     background, so they can lack the key just after TryLock, or have it just after Unlock.
//     Call [Locker.WaitForReleases] before the process exits.
//   - A failed attempt is rolled back on every node on which it may have created the key.
//   - No two acquisitions of a lock have the same fencing token, and one that begins after another
//     has completed gets a larger one. Tokens are exact over the whole range of int64.
//
// # Limits
//
//   - A fencing token protects only a storage that checks it.
//   - If a key expires during an acquisition, that acquisition can complete after a later one,
//     with a smaller token, which the storage rejects.
//   - If nodes lose their counters, tokens continue from the client's clock, in microseconds since
//     2025. They can go back or repeat if an earlier client's clock was ahead of that.
//   - After a pause, the lock's own context reports the loss at once, but contexts derived from it
//     only when a timer has run. A suspend of the machine may stop the monotonic clock, and the
//     loss is then noticed only when a renewal reaches Redis or the remaining lease has passed.
//   - A renewal waits for up to a third of the remaining lease, or the request timeout if that is
//     longer. With a slower Redis or an overloaded process, the holder loses the lock.
//   - A lock that is never released is renewed forever, unless [WithMaxHold] is set.
//   - Every client of a lock must use the same nodes. Majorities of different lists need not
//     overlap, so each can admit a holder.
//   - A node that restarts without its data, or whose clock jumps ahead, can vote twice. Keep a
//     restarted node out of service for the longest TTL.
//   - Renewals do not recreate a missing key, so a lock is lost when a majority of the nodes have
//     each lost or missed it, even at different times. An outage can cost a node its key if it
//     lasts at least a third of the TTL, or if the node misses an Extend to a longer TTL.
//   - The winner of a contended lock may have a bare majority, and then tolerates no failure of
//     those nodes for as long as it holds the lock.
//   - After a split vote, an attempt gives the remaining nodes 500 ms to reply. A slower node
//     cannot outvote a leftover key, which then blocks the lock until it expires. With a request
//     timeout below the default, even a faster node can fail to. splitvote.go has the rules.
//   - If it may wait for over two seconds, Lock retries a split vote with a competing attempt
//     sooner. Other calls cannot, so one slow node slows down a lock for which they compete.
//   - While a node hangs, each acquisition leaves goroutines waiting for it for several seconds.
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
// Start reading at fence.go and guard.go.
package failover
