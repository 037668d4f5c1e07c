package sim

// Verdict names the property that a history violates, or is Safe.
type Verdict string

// Verdicts of [Check].
const (
	// Safe means that the checker found no violation.
	Safe Verdict = "safe"
	// TwoHolders means that two running clients were in the critical section together.
	TwoHolders Verdict = "mutual exclusion violated"
	// DeletedOthers means that a client deleted another client's key.
	DeletedOthers Verdict = "wrong lock released"
	// Stuck means that the lock was reported busy although no live client knew that it held it.
	Stuck Verdict = "lock stuck"
	// StaleWrite means that a client overwrote a newer value that it had not seen.
	StaleWrite Verdict = "stale write"
	// SelfBlocked means that the holder tried to acquire its own lock and found it busy.
	SelfBlocked Verdict = "self-deadlock"
)

// Further verdicts of [CheckLeases], which explorations use.
const (
	// LeftNoTTL means that a client crashed while its key had no TTL.
	LeftNoTTL Verdict = "key without TTL"
	// TwoValidLeases means that a client entered before the previous holder's deadline.
	TwoValidLeases Verdict = "two valid leases"
	// RenewedOthers means that a former holder extended or overwrote another client's key.
	RenewedOthers Verdict = "wrong lock renewed"
	// Revived means that a former holder recreated its key after losing it.
	Revived Verdict = "lost lock recreated"
	// OutlivesKey means that a key expired before its holder's context was cancelled.
	OutlivesKey Verdict = "lease outlives key"
	// RenewsLate means that a client sent a renewal after leaving the critical section.
	RenewsLate Verdict = "renewal after Unlock"
	// FenceOutOfOrder means that a holder's fencing token did not exceed the previous holder's.
	FenceOutOfOrder Verdict = "fencing token out of order"
)

// Finding is a verdict and the event that decided it.
type Finding struct {
	Verdict    Verdict
	EventIndex int    // index of the violation in History.Events, or -1
	Why        string // one sentence that describes the violation
}
