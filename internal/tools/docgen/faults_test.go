package docgen

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/source"
)

func TestFaultsListTheirTests(t *testing.T) {
	g := newTestGenerator(t, source.Files{
		"01-one/q_test.go": "// Q1, Q2: it counts.\nfunc TestCounts()\n// No ID.\nfunc TestOther()",
		"02-two/q_test.go": "// It counts. (Q2)\nfunc TestCounts()",

		"internal/contract/a.go":       `"A1_reply_lost", "A1_own_key", "A2", "A1_reply_lost"`,
		"internal/contract/renewal.go": `"A1_Q3_late_reply"`,
	})
	p := page{name: "docs/x.md", text: "| Q2 |\n| Q1 |\n| Q3 |\n| Q4 | untested\n| A1 |\n"}

	got, err := g.faults(p, []string{"Q"})
	require.NoError(t, err)
	assert.Equal(t, []string{
		"- **Q2**: `TestCounts` ([01](../01-one/q_test.go#L2), [02](../02-two/q_test.go#L2))",
		"- **Q1**: `TestCounts` ([01](../01-one/q_test.go#L2))",
		"- **Q3**: `TestRenewal` (late reply)",
	}, source.Lines(got))

	got, err = g.faults(p, []string{"A"})
	require.NoError(t, err)
	assert.Equal(t, "- **A1**: `TestContract` (reply lost, own key); `TestRenewal` (late reply)\n", got)

	p.text = "| Q1 |\n| Q3 |\n"
	_, err = g.faults(p, []string{"Q"})
	assert.EqualError(t, err, "tests refer to Q2, but the page has no such row")
}
