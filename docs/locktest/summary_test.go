package locktest_test

import (
	"context"
	"crypto/rand"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/docs/locktest"
)

// textbook is SET NX PX with a Lua release.
func textbook(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
	h := hold{Env: env, ctx: ctx, token: rand.Text()}
	return locktest.Lock{Unlock: func(context.Context) error { return h.release() }}, h.setNX()
}

func summaryOf(t *testing.T, adapter locktest.Adapter) string {
	t.Helper()
	summary, err := locktest.Summary(t, adapter)
	require.NoError(t, err)
	return summary
}

func TestVerdict(t *testing.T) {
	for want, adapter := range map[string]locktest.Adapter{
		"safe":                             {New: chapter("03")},
		"safe, with 2 liveness weaknesses": {New: stateless(textbook)},
		"safe, with 2 accepted weaknesses": {New: stateless(textbook), AcceptTTLWait: true},

		"safe only while renewals succeed": parts{watch: keepRenewing}.adapter(),

		"unsafe, with 1 safety bug and 1 liveness weakness": {New: chapter("02")},
		"unsafe, with 1 safety bug and 1 liveness bug":      {New: chapter("01")},
		"no safety bug found, but 1 liveness bug":           survivesRelease.adapter(),
		"no safety bug found, but 1 scenario skipped": {
			New: chapter("03"), Skip: []string{"LateRelease"},
		},
		"inconclusive, with 1 liveness bug": microseconds.adapter(),
	} {
		t.Run(want, func(t *testing.T) {
			summary := summaryOf(t, adapter)
			verdict, _, _ := strings.Cut(summary, "\n")
			assert.Equal(t, "verdict: "+want, verdict, summary)
		})
	}
}

func TestSummarySaysWhatWasNotTested(t *testing.T) {
	adapter := microseconds.adapter()
	adapter.Skip = []string{"LateRelease"}
	summary := summaryOf(t, adapter)
	assert.Contains(t, summary, "not tested: LateRelease (listed in Adapter.Skip)")
	assert.Contains(t, summary, "not tested: Reentry, LateReentry (needs Adapter.Reentrant)")
	assert.Contains(t, summary, "not tested: LateRenewal (see CrashAfterRenewal)")
}

func TestWeaknessesFailUntilAccepted(t *testing.T) {
	adapter := locktest.Adapter{New: stateless(textbook)}
	assert.Len(t, problems(t, adapter), 2)
	adapter.AcceptTTLWait = true
	assert.Empty(t, problems(t, adapter))
}

func TestAcceptTTLWaitAcceptsNothingWorse(t *testing.T) {
	for scenario, newLock := range map[string]func(locktest.Env) locktest.TryLock{
		"LostAcquireReply":   chapter("01"), // leaves a key without a TTL
		"PauseDuringRelease": chapter("02"),
	} {
		result := resultOf(t, locktest.Adapter{New: newLock, AcceptTTLWait: true}, scenario)
		assert.Equal(t, locktest.Failed, result.Status, scenario)
	}
}

// The watchdog outlives a release that is cancelled, so others wait forever and not for the TTL.
func TestUnboundedWaitKeepsItsCause(t *testing.T) {
	tryLock := func(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
		lock, err := parts{watch: keepRenewing}.new(env)(ctx)
		unlock := func(ctx context.Context) error {
			if ctx.Err() != nil {
				env.Cleanup(func() { _ = lock.Unlock(ctx) })
				return ctx.Err()
			}
			return lock.Unlock(ctx)
		}
		return locktest.Lock{Unlock: unlock}, err
	}
	adapter := locktest.Adapter{New: stateless(tryLock), Renews: true, AcceptTTLWait: true}
	assert.Contains(t, summaryOf(t, adapter),
		"liveness bug in CancelledBeforeRelease\nlikely bug: the release uses the caller's")
}

func TestFailureThatFollowsNamesTheRootCause(t *testing.T) {
	result := resultOf(t, plainDelete.adapter(), "TokenReuse")
	assert.Equal(t, locktest.Failed, result.Status)
	assert.Contains(t, result.Report, "follows from LateRelease\nlikely bug: the release does not")
}

func TestSkippingARootCauseDoesNotAcceptWhatFollows(t *testing.T) {
	adapter := plainDelete.adapter()
	adapter.Skip = []string{"LateRelease"}
	summary := summaryOf(t, adapter)
	assert.Contains(t, summary, "verdict: unsafe")
}
