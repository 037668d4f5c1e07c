package lockcore

import (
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
	case IsPanic(err):
		return errorClass{mayHaveRun: true}
	case redis.IsReadOnlyError(err): // the server has become a replica
		return errorClass{retryable: true, staleConn: true}
	case isProxyReply(err): // the proxy may have forwarded the command
		return errorClass{retryable: true, mayHaveRun: true, fromProxy: true}
	case errors.As(err, new(redis.Error)):
		return classifyReply(err)
	case errors.Is(err, redis.ErrClosed), errors.As(err, new(*tls.CertificateVerificationError)):
		return errorClass{}
	case isConnectError(err), isFailedPrimary(err):
		return errorClass{retryable: true}
	case errors.Is(err, syscall.ETIMEDOUT): // not a slow reply: the OS has closed the connection
		return errorClass{retryable: true, mayHaveRun: true, staleConn: true}
	case IsTimeout(err):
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
		"DB index is out of range", "unknown command",
		"This instance has cluster support disabled", "SELECT is not allowed in cluster mode",
	}
)

// redirects are the prefixes with which a cluster names another node.
var redirects = []string{"MOVED", "ASK"}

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

// mayBeFromProxy reports whether err looks like an error of Redis, but is neither a known refusal
// nor a redirect. A proxy can word a brief failure like that, as in "ERR backend connection reset".
func mayBeFromProxy(err error) bool {
	if !errors.As(err, new(redis.Error)) || hasAnyPrefix(err, redirects) {
		return false
	}
	class := classify(err)
	return class.mayHaveRun && !class.retryable
}

// isConnectError reports whether go-redis got no connection, and therefore sent nothing.
func isConnectError(err error) bool {
	var opErr *net.OpError
	if errors.As(err, &opErr) && opErr.Op == "dial" {
		return true
	}
	return errors.Is(err, redis.ErrPoolTimeout) || errors.Is(err, redis.ErrPoolExhausted)
}

// isFailedPrimary reports whether a ClusterClient sent nothing because the cluster has marked the
// key's primary as failed.
func isFailedPrimary(err error) bool {
	return errors.Is(err, redis.ErrClusterTopologyUnhealthy)
}

// IsTimeout reports whether err is a network timeout.
func IsTimeout(err error) bool {
	var netErr net.Error
	return errors.As(err, &netErr) && netErr.Timeout()
}

// IsSlotMigrating reports whether Redis Cluster has rejected a multi-key command because the keys'
// slot is being moved to another node.
func IsSlotMigrating(err error) bool {
	return err != nil && redis.HasErrorPrefix(err, "TRYAGAIN")
}
