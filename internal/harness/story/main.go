package story

import (
	"flag"
	"fmt"
	"os"
	"testing"

	"go.uber.org/goleak"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/term"
)

var timelinesFlag = flag.Bool("timelines", false,
	"print the timeline of every scenario and, with -v, of every contract case")

// AllTimelines reports whether -timelines is set.
func AllTimelines() bool { return *timelinesFlag }

// Main is the TestMain of a package with scenarios. It runs the tests, checks for leaked
// goroutines, and prints the timelines last, so that they stay on the screen. After a failure it
// prints nothing more: a failing scenario has printed its own timeline.
func Main(m *testing.M) {
	flag.Parse()
	sim.TuneProcess()
	disableTestCache()
	if code := m.Run(); code != 0 {
		os.Exit(code)
	}
	if err := goleak.Find(); err != nil {
		fmt.Fprintln(os.Stderr, "goleak:", err)
		os.Exit(1)
	}

	filtered := isSet("test.run") || isSet("test.skip") || isSet("lock")
	showAll := testing.Verbose() || AllTimelines() || filtered
	text := formatReport(report.sections, showAll)
	out := os.Stdout
	if tty, ok := openTerminal(); ok {
		defer tty.Close()
		out = tty
	}
	if term.PenFor(out) == term.NoColour {
		text = term.Plain(text)
	}
	fmt.Fprint(out, text)
}

func isSet(name string) bool {
	f := flag.Lookup(name)
	return f != nil && f.Value.String() != ""
}
