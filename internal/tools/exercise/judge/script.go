package judge

import (
	"regexp"
	"strings"

	"example.com/redislock/internal/term"
)

// keepScript stores a trace in the client's running call. A script between calls belongs to none.
func (c *client) keepScript(trace string) {
	c.ranScript.Store(true)
	if running := c.running.Load(); running != nil {
		running.script.Store(&trace)
	}
}

// suspectLastCall adds the script of the call that was just checked to the report. Use it where a
// mistake in that script makes only a later call fail.
func (tr *trial) suspectLastCall() { tr.suspectedCall = tr.lastCall }

// scripts shows the last script of the suspected call, and then that of the failing call.
func (tr *trial) scripts() string {
	if tr.lastCall == nil || tr.hideScripts {
		return ""
	}
	var earlier string
	if tr.suspectedCall != nil {
		earlier = tr.lastScript("The last script in an earlier call, ", tr.suspectedCall)
	}
	return earlier + tr.lastScript("The last script in ", tr.lastCall)
}

func (tr *trial) lastScript(heading string, c *call) string {
	trace := c.script.Load()
	if trace == nil {
		return ""
	}
	owners := strings.NewReplacer(tr.a.owner, "<A's owner>", tr.b.owner, "<B's owner>")
	text := heading + c.name + ":\n"
	for line := range strings.Lines(owners.Replace(*trace)) {
		text += fit(line)
	}
	return text + "\n"
}

var (
	longLine = regexp.MustCompile(`(.{150}).+(.{70})`) // The end has the reply.
	longWord = regexp.MustCompile(`(\S{70})\S+`)       // term.Wrap does not split words.
)

// fit shortens a line of a trace, and wraps it with a hanging indent.
func fit(line string) string {
	line = longLine.ReplaceAllString(line, "$1 … $2")
	line = longWord.ReplaceAllString(line, "$1…")
	return strings.TrimPrefix(term.Wrap(line, "    "), "  ")
}
