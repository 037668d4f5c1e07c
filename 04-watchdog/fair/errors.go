package fair

import "example.com/redislock/internal/lockcore"

// Sentinel errors, for use with [errors.Is].
var (
	// ErrNotAcquired means that another client holds the lock, or is queued for it.
	ErrNotAcquired = lockcore.ErrNotAcquired

	// ErrNotHeld means that the lock has been released or lost.
	ErrNotHeld = lockcore.ErrNotHeld

	// ErrExpired means that the key has expired or was deleted. It matches ErrNotHeld.
	ErrExpired = lockcore.ErrExpired

	// ErrStolen means that the key holds another acquisition's token. It matches ErrNotHeld.
	ErrStolen = lockcore.ErrStolen

	// ErrReleaseUnconfirmed means that a release had to be resent and no longer found its token.
	// Either the first send removed it, or the lock had been lost earlier. The lock is not held any
	// more. This error does not match ErrNotHeld.
	ErrReleaseUnconfirmed = lockcore.ErrReleaseUnconfirmed

	// ErrLockLost is the cause with which a lock's context is cancelled when mutual exclusion is
	// no longer guaranteed. The holder must stop.
	ErrLockLost = lockcore.ErrLockLost
)
