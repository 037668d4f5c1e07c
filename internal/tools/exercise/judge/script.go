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

// lastScript shows the last script of the failing call. If there is none, the call may have failed
// on what the previous one stored, unless another client's call ran during a pause.
func (tr *trial) lastScript() string {
	c := tr.lastChecked
	if c == nil || tr.hideScripts {
		return ""
	}
	heading := "The last script in "
	if c.script.Load() == nil && c == tr.lastStarted && c.previous != nil {
		heading += "the previous call, "
		c = c.previous
	}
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
