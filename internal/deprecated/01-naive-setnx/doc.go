// Package naivesetnx is chapter 1: a Redis lock built from SETNX, PEXPIRE and DEL.
// It has deliberate bugs, which the next chapters fix. Do not use it in production.
//
// Redis executes one command at a time, so when several clients send SETNX for the same key,
// exactly one creates it. That client holds the lock until it deletes the key or the key expires.
//
// Create a [Locker] with [New], acquire a lock with [Locker.TryLock] or [Locker.Lock], and release
// it with [Lock.Unlock].
//
// # Guarantees
//
// Two clients that find the lock free cannot both acquire it.
//
// # Limits
//
//   - A crash between SETNX and PEXPIRE leaves a key that never expires. So does a lost reply.
//   - Unlock deletes the key even if another client has acquired it since.
//   - While Redis hangs, calls can outlast their context, until go-redis's own timeouts expire.
//
// Start reading at locker.go and lock.go.
package naivesetnx
