package judge

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/term"
)

// script is one of the distinct scripts that a call has sent.
type script struct {
	last sim.Trace
	runs int
}

// A trace ends with what the Go code receives.
func (s script) returnedZero() bool { return strings.HasSuffix(s.last.Text, "int64(0)") }
func (s script) returnedNil() bool  { return strings.HasSuffix(s.last.Text, "redis.Nil") }

// keepScript stores a trace in the client's running call. A script between calls belongs to none.
func (c *client) keepScript(trace sim.Trace) {
	if running := c.running.Load(); running != nil {
		running.addTrace(trace)
	}
}

func (c *call) addTrace(trace sim.Trace) {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.IndexFunc(c.scripts, func(s script) bool { return s.last.Hash == trace.Hash })
	if i < 0 {
		i = len(c.scripts)
		c.scripts = append(c.scripts, script{})
	}
	c.scripts[i].last = trace
	if !trace.CacheMiss {
		c.scripts[i].runs++
	}
}

func (c *call) scriptReturnedNil() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(c.scripts, script.returnedNil)
}

// suspectLastCall adds the scripts of the call that was just checked to the report. Use it where a
// mistake in them makes only a later call fail.
func (tr *trial) suspectLastCall() { tr.suspectedCall = tr.lastCall }

// scripts shows the scripts of the suspected call, and then those of the failing call.
func (tr *trial) scripts() string {
	if tr.lastCall == nil || tr.hideScripts {
		return ""
	}
	var earlier string
	if tr.suspectedCall != nil {
		earlier = tr.scriptsOf(tr.suspectedCall, "an earlier call, "+tr.suspectedCall.name)
	}
	return earlier + tr.scriptsOf(tr.lastCall, tr.lastCall.name)
}

// scriptsOf shows a call's first two scripts and its last, which may be a cleanup.
func (tr *trial) scriptsOf(c *call, callName string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	owners := strings.NewReplacer(tr.a.owner, "<A's owner>", tr.b.owner, "<B's owner>")
	var text string
	for i, s := range c.scripts {
		if i >= 2 && i < len(c.scripts)-1 {
			continue
		}
		heading := "The script in " + callName
		if len(c.scripts) > 1 {
			heading = fmt.Sprintf("Script %d of %d in %s", i+1, len(c.scripts), callName)
		}
		text += heading + ":\n"
		if s.runs > 1 {
			text += "  (It ran more than once. This is its last run.)\n"
		}
		for line := range strings.Lines(owners.Replace(s.last.Text)) {
			text += fit(withoutScriptHash(line))
		}
		text += "\n"
	}
	return text
}

// hashSuffix matches what miniredis appends to some errors, which is no part of their cause.
var hashSuffix = regexp.MustCompile(` script: [0-9a-f]{40}, &c\.?`)

func withoutScriptHash(text string) string { return hashSuffix.ReplaceAllString(text, "") }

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
