package failover

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// errLateReply means that Redis granted the lock, but too late for the lease to be of use.
var errLateReply = unknownOutcomeError{
	retryableError{errors.New("the reply arrived after the lease's deadline")},
}

// A lease manages one acquisition's key on one Redis and tracks its validity.
// Only releases may run concurrently, and only with each other.
type lease struct {
	rdb       redis.UniversalClient
	rollbacks *rollbackQueue
	opts      *options
	key       string
	token     string
	counter   atomic.Int64 // the node's fencing counter, 0 until acquired; read by other goroutines

	valid    validity
	onChange func(validity) // nil until watch is called

	// maxTrustedTTL is the shortest TTL of any renewal with an unknown outcome. Such a renewal can
	// still be executed at any time, overwriting a longer TTL that Redis has confirmed since.
	maxTrustedTTL time.Duration

	releaseSem     chan struct{} // guards the next three; unlike a mutex, waiting can time out
	releaseReq     *request      // reused, so that it remembers an unknown outcome
	releaseSettled bool          // Redis has replied to the release
	releaseErr     error         // the result, once settled

	inBackground atomic.Bool // releaseInBackground is running
}

func newLease(
	rdb redis.UniversalClient, rollbacks *rollbackQueue, opts *options, key, token string,
) *lease {
	return &lease{
		rdb:           rdb,
		rollbacks:     rollbacks,
		opts:          opts,
		key:           key,
		token:         token,
		maxTrustedTTL: unlimited,
		releaseSem:    make(chan struct{}, 1),
		releaseReq:    newRequest(rdb, releaseScript, []string{key}, token),
	}
}

// watch calls onChange with the lease's validity, now and whenever it changes.
func (l *lease) watch(onChange func(validity)) {
	l.onChange = onChange
	onChange(l.valid)
}

func (l *lease) setValidity(v validity) {
	l.valid = v
	if l.onChange != nil {
		l.onChange(v)
	}
}

// acquire creates the key. If it fails but may have created the key, it starts a rollback.
func (l *lease) acquire(ctx context.Context, ttl time.Duration, floor int64) error {
	req := newRequest(l.rdb, acquireScript, fenceKeys(l.key), l.token, ttl.Milliseconds(), floor)
	reply, err := req.doWithResend(ctx) // no backoff: the other nodes may form a quorum
	if err == nil {
		err = l.acceptGrant(reply, newValidity(req.sentAt, ttl))
	}
	if err == nil {
		return nil
	}
	if req.mayHaveRun || isUnknownOutcome(err) {
		go l.rollback(ctx, req)
	}
	return err
}

// acceptGrant starts the lease if the reply grants the lock and has arrived in time.
func (l *lease) acceptGrant(reply any, granted validity) error {
	counter, err := parseAcquireReply(reply)
	if err != nil {
		return err
	}
	if !inFuture(granted.deadline()) {
		return errLateReply
	}
	l.counter.Store(counter)
	l.setValidity(granted)
	return nil
}

// rollback releases the key that a failed acquire may have created, which would otherwise block
// every client until it expires. It is the last use of the lease.
func (l *lease) rollback(ctx context.Context, acquireReq *request) {
	acquireReq.inFlight.Wait() // the release must not overtake the acquire
	l.rollbacks.run(ctx, acquireReq.sentAt, l.opts.newRetryPolicy(), l.releaseAndWait)
}

// releaseAndWait is like tryRelease, but also waits for any abandoned send to give up its
// connection.
func (l *lease) releaseAndWait(ctx context.Context) error {
	defer l.releaseReq.inFlight.Wait()
	return l.tryRelease(ctx)
}

// renew resets the key's TTL if the key still holds the token.
func (l *lease) renew(ctx context.Context, ttl time.Duration) error {
	// Redis may execute the command without our hearing of it, so an earlier deadline applies
	// before the command is sent. A later one applies only when Redis confirms it.
	requested := newValidity(time.Now(), ttl)
	if requested.deadline().Before(l.valid.deadline()) {
		l.setValidity(requested)
	}

	req := newRequest(l.rdb, extendScript, []string{l.key}, l.token, ttl.Milliseconds())
	reply, err := req.doWithResend(ctx) // no backoff: the watchdog schedules the retries
	if err == nil {
		err = parseStatusReply(reply)
	}
	if req.mayHaveRun || isUnknownOutcome(err) {
		l.maxTrustedTTL = min(l.maxTrustedTTL, ttl)
	}

	switch {
	case err == nil:
		l.setValidity(newValidity(req.sentAt, min(ttl, l.maxTrustedTTL)))
	case errors.Is(err, ErrNotHeld):
		l.setValidity(validity{start: time.Now(), lossErr: err})
	}
	return err
}
