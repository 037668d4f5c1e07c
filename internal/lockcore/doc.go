// Package lockcore is what the production locks share: acquiring, renewing and releasing a key on
// one Redis, despite lost replies and outages. A lock's own package documents the API.
//
// A [Call] of TryLock or Lock makes attempts, each with a new [Lease] on a [Server]. A lease sends
// a [Request] for each of its scripts. Once acquired, it belongs to a [Hold].
//
// Some locks also use these subpackages:
//
//   - renewal: the watchdog, and the context that reports a loss
//   - quorum: a lease on a majority of independent servers
//   - slot: further keys in a lock's Redis Cluster slot
//
// # Limits
//
// These apply to every production lock:
//
//   - An acquire that gets no reply is rolled back when go-redis stops waiting for it, at the
//     client's ReadTimeout, and that is retried for 20 s. One that reaches Redis after its rollback
//     blocks the lock for one TTL, or restores a key that Redis had lost and so hides that loss.
//   - A release that times out is retried in the background for about 20 s, while the process runs.
//     A repeated Unlock waits for the retry in progress, and can time out behind it.
//   - A release or rollback that gets an unknown error reply, as from a proxy, is retried for 2 s.
//   - Those retries take turns, so in an outage some are never sent, and their keys stay.
//   - Behind a proxy, calls for a dead shard occupy the pool that the other shards need.
//   - Each connection that has gone silent costs one timeout, so many of them fail a call, or lose
//     a lock that needs renewal.
//   - A release that is resent, and no longer finds its token, cannot tell whether the lock had
//     been lost. Unlock then returns [ErrReleaseUnconfirmed], or [ErrNotHeld] after the deadline.
//
// Start reading at scripts.go, acquire.go and release.go.
package lockcore
