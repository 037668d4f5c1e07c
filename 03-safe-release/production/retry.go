package saferelease

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"syscall"
	"unicode"
	"unicode/utf8"

	"github.com/redis/go-redis/v9"
)

// resendsAfterLostReply is how often a request that got no reply is resent without backoff.
const resendsAfterLostReply = 3

// A retryPolicy says which errors to retry, and how long to wait before each retry.
type retryPolicy struct {
	shouldRetry func(error) bool
	backoff     *backoff
}

// newRetryPolicy returns a policy that retries every retryable error.
func (o *options) newRetryPolicy() retryPolicy {
	return retryPolicy{shouldRetry: isRetryable, backoff: o.newBackoff()}
}

// newTryLockPolicy is like newRetryPolicy, but does not retry a proxy's error. A proxy can be slow
// to give up on a dead shard, so retries would occupy the connections that the other shards need.
func (o *options) newTryLockPolicy() retryPolicy {
	shouldRetry := func(err error) bool { return isRetryable(err) && !isProxyReply(err) }
	return retryPolicy{shouldRetry: shouldRetry, backoff: o.newBackoff()}
}

// retry calls attempt until it succeeds, the policy does not retry its error, or ctx is done.
func (p retryPolicy) retry(ctx context.Context, attempt func(context.Context) error) error {
	var cause error
	for {
		err := attempt(ctx)
		if !p.shouldRetry(err) {
			return err
		}
		// An earlier error, such as "connection refused", explains more than the final timeout.
		if cause == nil || contextErr(ctx) == nil {
			cause = err
		} else if isUnknownOutcome(err) {
			cause = unknownOutcomeError{cause} // the last attempt may have been executed
		}
		if sleep(ctx, p.backoff.next()) != nil {
			return cause
		}
	}
}

// doWithRetry sends the request, retrying with backoff.
func (r *request) doWithRetry(ctx context.Context, policy retryPolicy) (any, error) {
	var reply any
	err := policy.retry(ctx, func(ctx context.Context) (err error) {
		reply, err = r.doWithResend(ctx)
		return err
	})
	return reply, err
}

// doWithResend sends the request without backoff. It resends only if the connection was at fault:
// go-redis discards that connection, and the next one may work.
func (r *request) doWithResend(ctx context.Context) (any, error) {
	var connErr error // why the connection of an earlier send was unusable
	idleConns := 0
	for resends := 0; ; resends++ {
		reply, err := r.sendOnce(ctx)
		if err == nil {
			return reply, nil
		}
		class := classify(err)
		if !class.retryable {
			return nil, r.markOutcome(err)
		}
		if contextErr(ctx) != nil {
			return nil, r.markOutcome(retryableError{joinErrors(noReplyError(ctx, r.rdb), connErr)})
		}
		if class.staleConn {
			connErr = err
		}
		if class.staleConn && resends == 0 {
			idleConns = countIdleConns(r.rdb)
		}
		if resends >= class.maxResends(idleConns) {
			return nil, r.markOutcome(retryableError{err})
		}
	}
}

// markOutcome marks err as an unknown outcome if any send of the request may have been executed.
func (r *request) markOutcome(err error) error {
	if r.mayHaveRun {
		return unknownOutcomeError{err}
	}
	return err
}

// countIdleConns returns the number of idle connections in the client's pool.
func countIdleConns(rdb redis.UniversalClient) int {
	return int(rdb.PoolStats().IdleConns)
}

// errorClass describes what an error from go-redis implies.
type errorClass struct {
	retryable  bool // sending the command again may succeed
	mayHaveRun bool // nothing proves that Redis did not execute the command
	staleConn  bool // the connection is unusable, and the rest of the pool probably is too
	fromProxy  bool // a proxy has replied, so another connection would do no better
}

// classify interprets a non-nil error from go-redis.
func classify(err error) errorClass {
	switch {
	case isPanic(err):
		return errorClass{mayHaveRun: true}
	case redis.IsReadOnlyError(err): // the server has become a replica
		return errorClass{retryable: true, staleConn: true}
	case isProxyReply(err): // the proxy may have forwarded the command
		return errorClass{retryable: true, mayHaveRun: true, fromProxy: true}
	case errors.As(err, new(redis.Error)):
		return classifyReply(err)
	case errors.Is(err, redis.ErrClosed), errors.As(err, new(*tls.CertificateVerificationError)):
		return errorClass{}
	case isConnectError(err):
		return errorClass{retryable: true}
	case errors.Is(err, syscall.ETIMEDOUT): // not a slow reply: the OS has closed the connection
		return errorClass{retryable: true, mayHaveRun: true, staleConn: true}
	case isTimeout(err):
		return errorClass{retryable: true, mayHaveRun: true}
	default: // a broken connection, or an error that we do not know
		return errorClass{retryable: true, mayHaveRun: true, staleConn: true}
	}
}

// maxResends returns how often to resend without backoff, given the number of idle connections.
func (c errorClass) maxResends(idleConns int) int {
	resends := 0
	if c.mayHaveRun && !c.fromProxy {
		resends = resendsAfterLostReply
	}
	if c.staleConn && idleConns > 0 {
		resends = max(resends, idleConns+1) // drain the pool, then try a new connection
	}
	return resends
}

// These are the prefixes of the errors with which Redis refuses a command, for now or for good.
var (
	transientRefusals = []string{
		"LOADING", "READONLY", "CLUSTERDOWN", "TRYAGAIN", "BUSY", "MASTERDOWN", "NOREPLICAS",
		"max number of clients reached",
	}
	permanentRefusals = []string{
		"NOAUTH", "WRONGPASS", "NOPERM", "DENIED", "OOM", "MISCONF", "WRONGTYPE", "CROSSSLOT",
		"DB index is out of range",
	}
)

// classifyReply interprets an error reply that may come from Redis. Only a known refusal proves
// that the command did not run. A proxy can reply ERR after it has forwarded the command, and in a
// batch, go-redis can return ASK or MOVED although it has followed the redirect.
func classifyReply(err error) errorClass {
	switch {
	case hasAnyPrefix(err, transientRefusals):
		return errorClass{retryable: true}
	case hasAnyPrefix(err, permanentRefusals):
		return errorClass{}
	case errors.Is(err, redis.Nil): // the Sentinels know no such primary
		return errorClass{}
	default:
		return errorClass{mayHaveRun: true}
	}
}

func hasAnyPrefix(err error, prefixes []string) bool {
	for _, prefix := range prefixes {
		// Redis 6 embeds the error of a command in the error of the script that called it.
		if redis.HasErrorPrefix(err, prefix) || strings.Contains(err.Error(), ": -"+prefix) {
			return true
		}
	}
	return false
}

// isProxyReply reports whether err is an error reply that Redis did not send, such as Envoy's
// "upstream failure". Redis begins each of its own with a code in capital letters.
func isProxyReply(err error) bool {
	var reply redis.Error
	if !errors.As(err, &reply) || errors.Is(err, redis.Nil) { // Nil is go-redis's own
		return false
	}
	first, _ := utf8.DecodeRuneInString(reply.Error())
	return !unicode.IsUpper(first)
}

// isConnectError reports whether go-redis got no connection, and therefore sent nothing.
func isConnectError(err error) bool {
	var opErr *net.OpError
	if errors.As(err, &opErr) && opErr.Op == "dial" {
		return true
	}
	return errors.Is(err, redis.ErrPoolTimeout) || errors.Is(err, redis.ErrPoolExhausted)
}

func isTimeout(err error) bool {
	var netErr net.Error
	return errors.As(err, &netErr) && netErr.Timeout()
}
