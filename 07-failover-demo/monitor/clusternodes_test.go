package monitor

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// Primaries a and b have been scanned, and may disagree about c.
func TestCoverage(t *testing.T) {
	line := func(id, flags, slots string) string {
		return id + " 127.0.0.1:1@2 " + flags + " - 0 0 1 connected " + slots + "\n"
	}
	c := func(flags, slots string) string { return line("c", flags, slots) }
	for name, tt := range map[string]struct {
		seenByA, seenByB string
		retired, gap     bool
	}{
		"absent":               {},
		"a failed replica":     {seenByA: c("slave,fail", "")},
		"new":                  {seenByA: c("master", "")},
		"just promoted":        {seenByA: c("master", "2")},
		"failed":               {seenByA: c("master,fail", ""), retired: true},
		"suspected":            {seenByA: c("master,fail?", ""), retired: true},
		"without an address":   {seenByA: c("master,noaddr", ""), retired: true},
		"failed, but up for b": {seenByA: c("master,fail", ""), seenByB: c("master", "")},
		"failed, with a slot for b": {
			seenByA: c("master,fail", ""), seenByB: c("master,fail", "2"), gap: true,
		},
	} {
		covered := newCoverage()
		covered.add(line("a", "myself,master", "0") + line("b", "master", "1") + tt.seenByA)
		assert.False(t, covered.onlyRetiredLeft(), "%s: b is unscanned", name)
		covered.add(line("a", "master", "0") + line("b", "myself,master", "1") + tt.seenByB)
		assert.Equal(t, tt.retired, covered.onlyRetiredLeft(), name)
		assert.Equal(t, tt.gap, len(covered.gaps()) > 0, name)
	}
}
