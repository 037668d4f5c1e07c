// Package setnxpx is chapter 2: a Redis lock that is acquired atomically, with SET NX PX.
// Its release has a deliberate race condition, which chapter 3 fixes. Do not use it in production.
//
// One command creates the key and sets its TTL. The key holds a random token, which Unlock checks
// before it deletes the key.
//
// Create a [Locker] with [New], acquire a lock with [Locker.TryLock] or [Locker.Lock], and release
// it with [Lock.Unlock].
//
// # Guarantees
//
// On one Redis that keeps its data:
//
//   - Mutual exclusion within the TTL, provided that no DEL is delayed or retried.
//   - A crashed holder blocks other clients for at most one TTL.
//   - Unlock leaves the key alone if it reads another client's token.
//
// # Limits
//
//   - Unlock sends GET and then DEL. If the key expires in between, it can delete another client's
//     lock.
//   - If the reply to SET is lost, go-redis retries, and TryLock reports its own key as busy.
//   - If the reply to DEL is lost, the retry reports [ErrExpired] or deletes the next holder's key.
//   - While Redis hangs, calls can outlast their context unless the client has
//     ContextTimeoutEnabled.
//
// Start reading at locker.go and lock.go.
package setnxpx
