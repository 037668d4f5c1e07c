package judge

import (
	"fmt"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
)

func TestTimelineShowsAnEmptyReply(t *testing.T) {
	for _, key := range []string{key, "another key"} {
		report := reportOfCall(t, func(tr *trial) error {
			tr.a.LoseReply(anyCommand, 1)
			return tr.a.rdb.Eval(tr.ctx, "return ''", []string{key}).Err()
		})
		assert.Regexp(t, `EVAL → "", (reply )?lost.*\n.*EVAL → ""\s`, report)
	}
}

func TestTimelineDoesNotShowACacheMissAsAnError(t *testing.T) {
	for _, key := range []string{key, "another key"} {
		report := reportOfCall(t, func(tr *trial) error {
			tr.a.LoseReply(anyCommand, 1)
			return redis.NewScript("return 1").Run(tr.ctx, tr.a.rdb, []string{key}).Err()
		})
		const miss = "EVALSHA → not cached yet"
		assert.Regexp(t, miss+`, (reply )?lost.*\n.*`+miss+`.*\n.*EVAL → 1`, report)
		assert.NotContains(t, report, "NOSCRIPT")
	}
}

func TestReportShowsACacheMissThatFailsTheCall(t *testing.T) {
	report := reportOfCall(t, func(tr *trial) error {
		return redis.NewScript("return 1").EvalSha(tr.ctx, tr.a.rdb, []string{key}).Err()
	})
	assert.Contains(t, report, "EVALSHA → not cached yet")
	assert.Contains(t, report, "returned an error: NOSCRIPT")
	assert.Contains(t, report, "Likely cause: EvalSha")
}

func TestReportOmitsTheHashFromAScriptError(t *testing.T) {
	for script, ending := range map[string]string{
		"redis.call('GET', KEYS[2])": "must be strings or integers",
		"redis.call('DELETE', 'k')":  "Unknown Redis command called from script",
		"redis.call('MULTI')":        "not allowed from script",
	} {
		report := reportOfCall(t, func(tr *trial) error {
			return fmt.Errorf("%q", tr.a.rdb.Eval(tr.ctx, script, nil).Err()) // as broadcast does
		})
		report = strings.Join(strings.Fields(report), " ")
		assert.Contains(t, report, ending+" Requirement:")
		assert.Contains(t, report, ending+`" Likely cause:`)
		assert.NotContains(t, report, redis.NewScript(script).Hash())
	}
}
