package story

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/term"
)

func TestFailedReleaseOfALeaseHasAnUnknownOutcome(t *testing.T) {
	small := locks.Small04
	outcome, _ := classify(small, errors.Join(small.ErrLockLost, nil))
	assert.Equal(t, sim.Failed, outcome)
	outcome, _ = classify(small, errors.Join(small.ErrLockLost, io.EOF))
	assert.Equal(t, sim.Unknown, outcome)
}

// The failure points to the scenario's line, not into the harness. It happens in a subprocess.
func TestStepOutOfOrderReportsItsLine(t *testing.T) {
	if os.Getenv("STORY_MISTAKE") != "" {
		simulate(t, locks.Production03, func(s *Stage) {
			a := s.Actor("A")
			a.At(10)
			a.At(5)
		})
		return
	}
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), "STORY_MISTAKE=1")
	out, err := cmd.CombinedOutput()
	require.Error(t, err)
	require.Regexp(t, `story_test.go:\d+: the scenario is at 10s and cannot go back`, string(out))
}

func TestInvalidScenario(t *testing.T) {
	for want, s := range map[string]Scenario{
		`there is no chapter "99"`: {Chapter: "99"},
		`there is no "lock 3"`:     {Chapter: "03", Expect: Expect{"lock 3": Stuck}},
		"no verdict is expected":   {Chapter: "03", Expect: Expect{"lock 04": Stuck}},
		"set KnownLimit":           {Chapter: "03", Expect: Expect{"lock 02": Stuck}},
		"only if":                  {Chapter: "03", Expect: Expect{"lock 03": Safe("")}, KnownLimit: true},
	} {
		assert.ErrorContains(t, s.validate(), want)
	}
}

func TestExpectationAppliesToLaterLocks(t *testing.T) {
	expect := Expect{"lock 02": Stuck, "lock 04": Safe("it renews the lease")}
	for number, want := range map[string]sim.Verdict{
		"01": "", "02": sim.Stuck, "03": sim.Stuck, "04": sim.Safe, "07": sim.Safe,
	} {
		lock, _ := locks.ByNumber(number)
		assert.Equal(t, want, expect.of(lock).verdict, number)
		assert.Equal(t, want != "", expect.covers(lock), number)
	}
}

func TestSafeRequiresContentionAndRecovery(t *testing.T) {
	for want, steps := range map[string]func(s *Stage){
		"never compete": func(s *Stage) { s.Actor("A").TryLock() },
		"the last client finds the lock busy": func(s *Stage) {
			a := s.Actor("A")
			a.TryLock()
			a.At(1).Crash()
			s.Actor("B").At(2).TryLock()
		},
	} {
		h := simulate(t, locks.Production03, steps)
		assert.Contains(t, Safe("").mismatch(h, sim.Check(h)), want)
	}
}

func TestLegendExplainsOnlyWhatOccurs(t *testing.T) {
	assert.Equal(t, "┃ in the critical section   † crashed\n", legend("┃ enters\n†"))
	assert.Empty(t, term.TooWide(legend("┃ ‖ † >> SETNX → 1, SET NX PX, EVAL renew, N1 N2 N3")))
}

func TestFeaturedScenarioIsPrintedLast(t *testing.T) {
	sections := []section{
		{test: "TestFeatured", timelines: "featured timeline", featured: true},
		{test: "TestOther", timelines: "other timeline"},
	}
	assert.Regexp(t, `(?s)other timeline.*featured timeline$`, formatReport(sections, true))
	assert.Regexp(t, `(?s)TestOther.*featured timeline$`, formatReport(sections, false))
	assert.NotContains(t, formatReport(sections, false), "other timeline")
}

func TestGoldenEntryIsReplacedOrAdded(t *testing.T) {
	const (
		ab = "$ go test -run AB\n\nfirst\n\n"
		a  = "$ go test -run A\n\nsecond\n\n"
		c  = "$ go test -run C\n\nthird\n\n"
	)
	golden := ab + a + limitsHeading + c
	putFix := func(golden, test string) string {
		return withEntry(golden, "$ go test -run "+test+"\n", "NEW", false)
	}
	putLimit := func(golden, test string) string {
		return withEntry(golden, "$ go test -run "+test+"\n", "NEW", true)
	}
	assert.Equal(t, "NEW"+a+limitsHeading+c, putFix(golden, "AB"))
	assert.Equal(t, ab+"NEW"+limitsHeading+c, putFix(golden, "A"))
	assert.Equal(t, ab+a+"NEW"+limitsHeading+c, putFix(golden, "D"))
	assert.Equal(t, "NEW", putFix("", "D"))
	assert.Equal(t, ab+a+limitsHeading+"NEW", putLimit(golden, "C"))
	assert.Equal(t, golden+"NEW", putLimit(golden, "D"))
	assert.Equal(t, a+limitsHeading+"NEW", putLimit(a, "D"))
}
