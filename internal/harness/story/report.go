package story

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"example.com/redislock/internal/harness/term"
)

// report collects the sections that Main prints after the tests.
var report struct {
	sync.Mutex
	sections []section
}

// section is the output of one scenario.
type section struct {
	test      string
	summary   string
	timelines string // in colour; Main removes it if necessary
	featured  bool
	limit     bool
}

func newSection(t *testing.T, summary string, featured bool, results []result) section {
	var timelines []string
	for _, r := range results {
		timelines = append(timelines, r.render(term.Colour))
	}
	return section{
		test:      t.Name(),
		summary:   summary,
		timelines: strings.Join(timelines, "\n"),
		featured:  featured,
	}
}

// Feature makes [Main] print timelines that a test has rendered itself, as the featured scenario.
func Feature(t *testing.T, summary, timelines string) {
	addSection(section{test: t.Name(), summary: summary, timelines: timelines, featured: true})
}

// addSection adds s to the report, once even if -count repeats the test.
func addSection(s section) {
	report.Lock()
	defer report.Unlock()
	if !slices.ContainsFunc(report.sections, func(old section) bool { return old.test == s.test }) {
		report.sections = append(report.sections, s)
	}
}

func (s section) String() string {
	return term.Colour.Bold(term.Wrap(s.summary, "")) + legend(s.timelines) + "\n" + s.timelines
}

// formatReport puts the featured scenario last. It only lists the others, unless showAll is set.
func formatReport(sections []section, showAll bool) string {
	var others, featured string
	for _, s := range sections {
		switch {
		case s.featured:
			featured += "\n" + s.String()
		case showAll:
			others += "\n" + s.String()
		default:
			others += "  " + s.test + "\n" + term.Wrap(s.summary, "    ")
		}
	}
	if others != "" && !showAll {
		others = "\nOther scenarios in this package (add -v for their timelines):\n" + others
	}
	return others + featured
}

var symbols = []struct{ symbol, meaning string }{
	{"┃", "in the critical section"},
	{"‖", "paused"},
	{"†", "crashed"},
	{">>", "the violation"},
}

var notes = []struct{ trigger, text string }{
	{"SETNX →", "SETNX sets a key only if it does not exist. PEXPIRE sets its TTL in ms."},
	{"SET NX PX", "SET NX PX 30000 sets a key only if it does not exist, with a TTL of 30 s."},
	{"EVAL ", "EVAL runs a Lua script atomically: 1 = done, 0 = the lock is not ours."},
	{"HDEL", "HDEL removes one hold from the lock's hash. The key goes with the last one."},
	{"N1 N2", "N1, N2 and N3 are independent Redis nodes. Two votes are a quorum."},
}

// legend explains the symbols and commands that occur in the timelines.
func legend(timelines string) string {
	var used []string
	for _, s := range symbols {
		if strings.Contains(timelines, s.symbol) {
			used = append(used, s.symbol+" "+s.meaning)
		}
	}
	text := strings.Join(used, "   ") + "\n"
	for _, note := range notes {
		if strings.Contains(timelines, note.trigger) {
			text += note.text + "\n"
		}
	}
	return text
}
