// Package quorum holds a lease on a majority of independent Redis nodes (Redlock).
//
// # Limits
//
// These apply to every production lock on several nodes:
//
//   - Every client of a lock must use the same nodes. Majorities of different lists need not
//     overlap, so each can admit a holder.
//   - A node that restarts without its data, or whose clock jumps ahead, can vote twice. Keep a
//     restarted node out of service for the longest TTL.
//   - Renewals do not recreate a missing key, so a lock is lost when a majority of the nodes have
//     each lost or missed it, even at different times. An outage can cost a node its key if it
//     lasts at least a third of the TTL, or if the node misses an Extend to a longer TTL.
//   - The winner of a contended lock may have a bare majority. It then loses the lock if one of
//     those nodes stays down until the deadline, and Unlock can fail while that node is down.
//   - After a split vote, an attempt gives the remaining nodes 500 ms to reply. A slower node
//     cannot outvote a leftover key, which then blocks the lock until it expires. With a request
//     timeout below the default, even a faster node can fail to. splitvote.go has the rules.
//   - If it may wait for over two seconds, Lock retries a split vote with a competing attempt
//     sooner. Other calls cannot, so one slow node slows down a lock for which they compete.
//   - While a node hangs, each acquisition leaves goroutines waiting for it for several seconds.
//
// Start reading at tally.go and lease.go.
package quorum
