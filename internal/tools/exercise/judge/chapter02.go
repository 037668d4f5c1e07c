package judge

import (
	"context"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/sim"
)

// Lock02 is a lock that identifies its holder by a token, which Do chooses.
type Lock02 struct {
	Acquire func(ctx context.Context, rdb redis.UniversalClient, key, token string,
		ttl time.Duration) (bool, error)
	Release func(ctx context.Context, rdb redis.UniversalClient, key, token string) (bool, error)
	Do      func(ctx context.Context, rdb redis.UniversalClient, name string, ttl time.Duration,
		work func(context.Context) error) error
	ErrLost error
}

func (s Lock02) requirements() []requirement {
	l := Lock03{Acquire: s.Acquire, Release: s.Release}.lock()
	return slices.Concat(l.tokenRequirements(), []requirement{
		l.storesTokenRequirement(),
		l.noRepairRequirement(),
		{"Do holds the lock while the work runs, and then releases it", s.holdsDuringWork},
		{"Do returns the work's error", s.returnsWorkError},
		{"Do passes ctx to the work", s.passesContext},
		{"Do holds the lock until the work returns, even if ctx is cancelled", s.outlastsCancel},
		{"Do releases the lock even if ctx is cancelled", s.releasesAfterCancel},
		{"Do releases the lock if the work panics, and does not hide it", s.releasesAfterPanic},
		{"Do waits for a busy lock", s.waits},
		{"If Do cannot acquire the lock, it skips the work and returns the error", s.skipsWork},
		{"Every acquisition has its own token", s.choosesUniqueTokens},
		{"Another process cannot choose the same token", s.choosesGlobalTokens},
		{"Do returns ErrLost if the key is gone when the work returns", s.reportsLoss},
		{"Do returns ErrLost if the release fails", s.reportsFailedRelease},
		{"Do returns both ErrLost and the work's error, if both apply", s.keepsWorkError},
	})
}

func (s Lock02) holdsDuringWork(tr *trial) {
	tr.suspect("Do uses another key than \"lock:\" + name, or another TTL than ttl. Or it " +
		"releases before the work has run.")
	const longTTL = 2 * time.Hour
	j := s.doWithTTL(tr, tr.a, longTTL).expectStarted()
	tr.expectTTL(tr.node, longTTL)
	tr.sleep(longTTL / 2)
	tr.suspect("Do does not release, releases with another token than it acquired with, or uses " +
		"a context whose timeout began before the work.")
	j.finish(nil).result()
	tr.expectTTL(tr.node, 0)
}

func (s Lock02) returnsWorkError(tr *trial) {
	tr.suspect("The result of the release overwrites the work's error.")
	s.do(tr, tr.a).expectStarted().finish(errWork).expectMatch(errWork, "the work's error")
	tr.suspect("Do returns before the release when the work fails. Defer the release.")
	tr.expectTTL(tr.node, 0)
}

// doAndCancel cancels ctx while the work runs.
func (s Lock02) doAndCancel(tr *trial) *job {
	j := s.do(tr, tr.a).expectStarted()
	tr.a.note("cancels ctx")
	j.cancel()
	tr.sleep(time.Second)
	return j
}

func (s Lock02) passesContext(tr *trial) {
	tr.suspect("The work gets a new context, or the one that was meant for the release.")
	if s.doAndCancel(tr).workCtx.Err() == nil {
		tr.fail("Cancelling ctx did not cancel the work's context.")
	}
}

func (s Lock02) outlastsCancel(tr *trial) {
	tr.suspect("Do stops waiting for the work, which is still in the critical section. Call it " +
		"directly, not in a goroutine.")
	s.doAndCancel(tr)
	tr.expectTTL(tr.node, ttl-time.Second)
}

func (s Lock02) releasesAfterCancel(tr *trial) {
	tr.suspect("go-redis sends nothing on a cancelled context. Release with " +
		"context.WithoutCancel(ctx).")
	j := s.doAndCancel(tr).finish(errWork)
	tr.expectTTL(tr.node, 0)
	j.expectMatch(errWork, "the work's error")
}

func (s Lock02) releasesAfterPanic(tr *trial) {
	tr.suspect("The release is not deferred.")
	j := s.do(tr, tr.a).expectStarted().finish(errPanic)
	tr.expectTTL(tr.node, 0)
	tr.suspect("Do recovers the panic and drops it. A deferred release needs no recover.")
	j.expectError("the work panicked")
}

func (s Lock02) waits(tr *trial) {
	tr.suspect("Do makes only one attempt, or ignores the result of Acquire. Use retry.")
	holder := s.do(tr, tr.a).expectStarted()
	waiter := s.do(tr, tr.b)
	tr.sleep(100 * time.Millisecond)
	waiter.expectNotStarted()
	holder.finish(nil).result()
	waiter.expectStarted().finish(nil).result()
}

func (s Lock02) skipsWork(tr *trial) {
	tr.suspect("Do ignores the error from retry, or does not pass ctx to it.")
	s.do(tr, tr.a).expectStarted()
	waiter := s.do(tr, tr.b)
	tr.b.note("cancels ctx")
	waiter.cancel()
	tr.sleep(time.Second)
	waiter.expectNotStarted()
	waiter.expectError("its ctx was cancelled while it waited")

	tr.node.FailCommands(outageReply)
	failed := s.do(tr, tr.b)
	failed.expectNotStarted()
	failed.expectError("Redis replied with an error")
}

func (s Lock02) choosesUniqueTokens(tr *trial) {
	tr.suspect("The token is chosen once, or comes from the clock. Call rand.Text() for each " +
		"attempt.")
	seen := map[string]bool{}
	for _, c := range []*client{tr.a, tr.b, tr.a} {
		s.do(tr, c).expectStarted()
		token := tr.node.Value(key)
		if seen[token] {
			tr.fail("Two acquisitions got the same token, %q, so the earlier holder can release "+
				"the later one's lock.", token)
		}
		seen[token] = true
		// Eviction takes no time, unlike expiry, so it also exposes timestamps used as tokens.
		tr.node.Delete(key)
	}
}

// choosesGlobalTokens catches a counter in the process. The clients share a process, so they never
// get the same number from it. Instead, a token must vary in many places, be long enough to contain
// a random ID of the process, or come from Redis.
func (s Lock02) choosesGlobalTokens(tr *trial) {
	tr.suspect("The token is made of a counter, a host name or a PID. Call rand.Text() instead.")
	var tokens []string
	for range 5 {
		j := s.do(tr, tr.a).expectStarted()
		tokens = append(tokens, tr.node.Value(key))
		j.finish(nil)
	}
	fromRedis := slices.ContainsFunc(tr.world.History().Events, func(e sim.Event) bool {
		return e.Kind == sim.Command && e.Key != key && e.Key != ""
	})
	const minVarying, minWithID = 8, 16
	if varyingBytes(tokens) < minVarying && len(withoutHostAndPID(tokens[0])) < minWithID &&
		!fromRedis {
		tr.fail("The tokens %q and %q have too little that is random. Another process, or this "+
			"one after a restart, can choose them too.", tokens[0], tokens[1])
	}
}

// varyingBytes counts the positions at which some token differs from the first.
func varyingBytes(tokens []string) int {
	count := 0
	for i := range len(tokens[0]) {
		differs := func(token string) bool { return i >= len(token) || token[i] != tokens[0][i] }
		if slices.ContainsFunc(tokens, differs) {
			count++
		}
	}
	return count
}

func withoutHostAndPID(token string) string {
	host, _ := os.Hostname() // An empty name removes nothing.
	token = strings.Replace(token, host, "", 1)
	return strings.Replace(token, strconv.Itoa(os.Getpid()), "", 1)
}

func (s Lock02) reportsLoss(tr *trial) {
	tr.suspect("Do ignores the result of Release, or a deferred function sets a variable that Do " +
		"does not return.")
	slow := s.do(tr, tr.a).expectStarted()
	tr.sleep(ttl + time.Second)
	next := s.do(tr, tr.b).expectStarted()
	slow.finish(nil).expectMatch(s.ErrLost, "ErrLost, because its key had expired")
	tr.expectTTL(tr.node, ttl)

	tr.suspect("Do judges by the clock. Only the result of Release shows whether it held the lock.")
	tr.node.Delete(key)
	next.finish(nil).expectMatch(s.ErrLost, "ErrLost, because its key had been evicted")
}

func (s Lock02) reportsFailedRelease(tr *trial) {
	tr.suspect("Do drops the error from Release, or returns only that. An unconfirmed release " +
		"does not show that the lock was held, so add ErrLost.")
	j := s.do(tr, tr.a).expectStarted()
	tr.node.FailCommands(outageReply)
	j.finish(nil).expectMatch(s.ErrLost, "ErrLost, because Redis did not confirm the release")
}

func (s Lock02) keepsWorkError(tr *trial) {
	tr.suspect("One error replaces the other. Combine them with errors.Join.")
	expire := func() { tr.sleep(ttl + time.Second) }
	failRelease := func() { tr.node.FailCommands(outageReply) }
	for _, lose := range []func(){expire, failRelease} {
		j := s.do(tr, tr.a).expectStarted()
		lose()
		j.finish(errWork).expectMatch(s.ErrLost, "it to match ErrLost too")
		j.expectMatch(errWork, "it to match the work's error too")
	}
}
