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
	token := rand.Text()
	if ok, err := env.Redis.SetNX(ctx, env.Name, token, env.TTL).Result(); err != nil || !ok {
		return locktest.Lock{}, errBusy
	}
	unlock := func(ctx context.Context) error {
		return hold{Env: env, ctx: ctx, token: token}.release()
	}
	return locktest.Lock{Unlock: unlock}, nil
}

func TestVerdict(t *testing.T) {
	for want, adapter := range map[string]locktest.Adapter{
		"safe":                             {New: chapter("03")},
		"safe, with 2 liveness weaknesses": {New: stateless(textbook)},
		"safe, with 2 accepted weaknesses": {New: stateless(textbook), AcceptTTLWait: true},

		"unsafe, with 1 safety bug and 1 liveness weakness": {New: chapter("02")},
		"unsafe, with 1 safety bug and 1 liveness bug":      {New: chapter("01")},
		"no safety bug found, but 1 liveness bug":           survivesRelease.adapter(),
		"inconclusive, with 1 liveness bug":                 microseconds.adapter(),
	} {
		t.Run(want, func(t *testing.T) {
			summary, err := locktest.Summary(t, adapter)
			require.NoError(t, err)
			verdict, _, _ := strings.Cut(summary, "\n")
			assert.Equal(t, "verdict: "+want, verdict, summary)
		})
	}
}

func TestSummarySaysWhatWasNotTested(t *testing.T) {
	adapter := microseconds.adapter()
	adapter.Skip = []string{"LateRelease"}
	summary, err := locktest.Summary(t, adapter)
	require.NoError(t, err)
	assert.Contains(t, summary, "not tested: LateRelease (listed in Adapter.Skip)")
	assert.Contains(t, summary, "not tested: Reentry, LateReentry (needs Adapter.Reentrant)")
	assert.Contains(t, summary, "not tested: LateRenewal (CrashAfterRenewal must pass first)")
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

func TestFailureThatFollowsNamesTheRootCause(t *testing.T) {
	result := resultOf(t, plainDelete.adapter(), "TokenReuse")
	assert.Equal(t, locktest.Failed, result.Status)
	assert.Contains(t, result.Report, "follows from LateRelease\nlikely bug: the release does not")
}

func TestSkippingARootCauseDoesNotAcceptWhatFollows(t *testing.T) {
	adapter := plainDelete.adapter()
	adapter.Skip = []string{"LateRelease"}
	summary, err := locktest.Summary(t, adapter)
	require.NoError(t, err)
	assert.Contains(t, summary, "verdict: unsafe")
}
