package exercise

import (
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/harness/testenv"
	"example.com/redislock/internal/tools/gosource"
)

// dataRaces are wrong solutions that meet every other requirement.
var dataRaces = map[string][]mistake{
	"04": {{name: "timer replaced while a cancellation stops it", edits: []edit{
		{"Watch", "defer expiry.Stop()", "context.AfterFunc(leaseCtx, func() { expiry.Stop() })"},
		{"Watch", "expiry.Reset(time.Until(validUntil(sent, ttl)))", `expiry.Stop()
			expiry = time.AfterFunc(time.Until(validUntil(sent, ttl)), func() { cancel(ErrLost) })`},
	}}, {name: "deadline shared with a second goroutine", edits: []edit{
		{"Watch", "expiry := time.AfterFunc(time.Until(deadline), func() { cancel(ErrLost) })", `
			go func() {
				for leaseCtx.Err() == nil && time.Now().Before(deadline) {
					time.Sleep(min(time.Until(deadline), ttl/3))
				}
				cancel(ErrLost)
			}()`},
		{"Watch", "defer expiry.Stop()", ""},
		{
			"Watch",
			"expiry.Reset(time.Until(validUntil(sent, ttl)))",
			"deadline = validUntil(sent, ttl)",
		},
	}}},
	"06": {{name: "votes appended without a mutex", edits: []edit{
		{"broadcast", "replies <- reply{vote, err}", `
			if vote > 0 { votes = append(votes, vote) }
			replies <- reply{0, err}`},
	}}},
}

// try runs make try on code, and returns its output and whether it accepted the code.
func try(t *testing.T, e *Exercise, code gosource.Files) (string, bool) {
	t.Helper()
	require.NoError(t, e.Start(new(strings.Builder), true))
	require.NoError(t, code.Write(e.repo.Path(e.workDir)))
	var out strings.Builder
	err := e.Try(&out, term.NoColour)
	assert.Empty(t, term.TooWide(out.String()))
	return out.String(), err == nil
}

func TestJudgesUnderTheRaceDetector(t *testing.T) {
	testenv.SkipUnlessLong(t)
	for _, number := range concurrentChapters {
		t.Run(number, func(t *testing.T) {
			e := loadInScratchModule(t, number)
			for _, correct := range []gosource.Files{e.reference, alternative(t, *e)} {
				out, accepted := try(t, e, correct)
				assert.True(t, accepted, out)
				assert.Regexp(t, "first build is slow.\nIt found no data race", out)
			}

			require.NotEmpty(t, dataRaces[number])
			access := `  (read|write) at ` + e.workDir + `/lock.go:\d+\n`
			for _, m := range dataRaces[number] {
				out, accepted := try(t, e, m.apply(t, e.reference))
				assert.False(t, accepted, m.name)
				assert.Regexp(t, "It found a data race:\n"+access+access+"Two goroutines", out)
			}
		})
	}
}

func TestJudgesWithoutTheRaceDetector(t *testing.T) {
	testenv.SkipUnlessLong(t)
	if runtime.GOOS == "darwin" {
		t.Skip("on macOS, the race detector does not need cgo")
	}
	t.Run("04", func(t *testing.T) {
		t.Setenv("CGO_ENABLED", "0")
		e := loadInScratchModule(t, "04")
		out, accepted := try(t, e, e.reference)
		assert.True(t, accepted, out)
		assert.Contains(t, out, "The race detector is unavailable here")
		assert.NotContains(t, out, "every requirement")
	})
}
