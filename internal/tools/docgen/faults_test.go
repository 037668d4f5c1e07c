package docgen

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
)

func TestFaultsListTheirTests(t *testing.T) {
	g := newTestGenerator(t, gosource.Files{
		"01-one/q_test.go": `package one

// It counts.
// Covers Q1, Q2 in docs/faults.md.
func TestCounts()

// Q3 is only mentioned.
func TestOther()`,
		"02-two/q_test.go": "package two\n// Covers Q2 in docs/faults.md.\nfunc TestCounts()",

		"internal/contract/a.go": `package contract

var commonCases = slices.Concat(acquireCases)
var watchdogCases = slices.Concat(lateCases(1))
var acquireCases = []string{"A1_reply_lost", "A1_own_key", "A2", "A1_reply_lost"}
var otherNames = []string{"A1_not_a_case"}

func lateCases(int) []string { return []string{"A1_Q3_late_reply"} }`,
	})
	p := page{name: "docs/x.md", text: "| Q2 |\n| Q1 |\n| Q3 |\n| Q4 | untested\n| A1 |\n"}

	got, err := g.faults(p, []string{"Q"})
	require.NoError(t, err)
	assert.Equal(t, []string{
		"- **Q2**: `TestCounts` ([01](../01-one/q_test.go#L5), [02](../02-two/q_test.go#L3))",
		"- **Q1**: `TestCounts` ([01](../01-one/q_test.go#L5))",
		"- **Q3**: `TestRenewal` (late reply)",
	}, gosource.Lines(got))

	got, err = g.faults(p, []string{"A"})
	require.NoError(t, err)
	assert.Equal(t, "- **A1**: `TestContract` (reply lost, own key); `TestRenewal` (late reply)\n", got)

	p.text = "| Q1 |\n| Q3 |\n"
	_, err = g.faults(p, []string{"Q"})
	assert.EqualError(t, err, "tests refer to Q2, but the page has no such row")
}
