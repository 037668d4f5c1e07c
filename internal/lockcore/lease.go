package lockcore

import (
	"context"
	"sync/atomic"
	"time"
)

// A Lease manages one acquisition's key on one Redis and tracks its validity.
// Only releases may run concurrently, and only with each other.
type Lease struct {
	// These fields start as those of a plain SET NX lock. Other locks replace some of them.

	AcquireRequest *Request              // replies with the holder's PTTL if the lock is busy
	ParseGrant     func(reply any) error // checks a reply that is not busy; it may still be too late
	ExtendScript   string                // has the arguments and replies of extendScript
	ReleaseRequest *Request              // reused, so that it remembers an unknown outcome

	// SendRelease sends ReleaseRequest and interprets the reply. Its calls do not overlap.
	SendRelease func(context.Context) error

	// OnOrphan is called, perhaps repeatedly, when the lease is over but its token may remain.
	// The reentrant lock then lets the owner's other releases remove that token.
	OnOrphan func()

	server *Server
	call   *Call
	token  string

	valid    Validity
	onChange func(Validity) // nil until Watch is called

	// maxTrustedTTL is the shortest TTL of any renewal that may shorten the key's, and whose outcome
	// is unknown. It can still be executed at any time, overwriting a TTL confirmed since.
	maxTrustedTTL time.Duration

	// mustShorten means that the key's TTL may be longer than the lease's, as after a failed Extend
	// or a nested lock. That would block other clients after a crash, so a renewal must shorten it.
	mustShorten bool

	releaseSem     chan struct{} // held during SendRelease; unlike a mutex, waiting can time out
	releaseSettled bool          // Redis has replied to the release
	releaseErr     error         // the result, once settled

	inBackground atomic.Bool   // releaseInBackground is running
	rollbackDone chan struct{} // closed when the rollback has ended; nil if there is none
}

// NewLease returns a lease with a new token, for one attempt of a call.
func (s *Server) NewLease(call *Call) (*Lease, error) {
	token, err := call.Options.NewToken()
	if err != nil {
		return nil, err
	}
	return s.NewLeaseWithToken(call, token), nil
}

// NewLeaseWithToken is for leases on several servers, which share a token.
func (s *Server) NewLeaseWithToken(call *Call, token string) *Lease {
	l := &Lease{
		ParseGrant:    parseGrant,
		ExtendScript:  extendScript,
		OnOrphan:      func() {},
		server:        s,
		call:          call,
		token:         token,
		maxTrustedTTL: Unlimited,
		releaseSem:    make(chan struct{}, 1),
	}
	keys := []string{call.Key}
	l.AcquireRequest = l.NewRequest(acquireScript, keys, token, call.TTL.Milliseconds())
	l.ReleaseRequest = l.NewRequest(ReleaseScript, keys, token)
	l.SendRelease = l.sendRelease
	return l
}

// NewRequest returns a request for the lease's server.
func (l *Lease) NewRequest(script string, keys []string, args ...any) *Request {
	req := NewRequest(l.server.Client, script, keys, args...)
	req.blocking = l.call.Options.Blocking
	return req
}

// Token returns the value that identifies the acquisition.
func (l *Lease) Token() string { return l.token }

// Validity returns the lease's current validity.
func (l *Lease) Validity() Validity { return l.valid }

// Watch calls onChange with the lease's validity, now and whenever it changes.
func (l *Lease) Watch(onChange func(Validity)) {
	l.onChange = onChange
	onChange(l.valid)
}

func (l *Lease) setValidity(v Validity) {
	l.valid = v
	if l.onChange != nil {
		l.onChange(v)
	}
}
