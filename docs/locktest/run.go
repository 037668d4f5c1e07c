package locktest

import (
	"fmt"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	"example.com/redislock/internal/harness/sim"
)

// stallTimeout is how long, in real time, a trial may go without a request. A whole trial normally
// takes a few milliseconds.
var stallTimeout = 3 * time.Second

// flushPools runs around every trial, because the lock or its client may pool timers.
var flushPools = sim.FlushPools

const stallReport = "virtual time cannot advance: the lock is blocked on a sync.Mutex, " +
	"on real I/O or on a channel created outside Adapter.New, or it is in a busy loop"

// run executes the sequence in a synctest bubble, and watches that bubble in real time. A stalled
// one cannot be stopped, so it is abandoned.
func (tr *trial) run(s sequence) finding {
	defer flushPools()
	panicked := make(chan any, 1)
	go func() {
		defer func() { panicked <- recover() }()
		sim.Run(tr.t, func(w *sim.World) {
			tr.bubble.Store(bubbleLabel.FindString(string(debug.Stack())))
			tr.simulate(w, s)
		})
	}()

	// Counting polls, not time, tolerates a machine that suspends the whole process.
	const polls = 10
	var progress int64
	for idle := 0; idle < polls; idle++ {
		select {
		case value := <-panicked:
			tr.conclude(tr.afterBubble(value))
			return <-tr.outcome
		case <-time.After(stallTimeout / polls):
		}
		if now := tr.progress.Load(); now != progress {
			progress = now
			idle = 0
		}
	}
	tr.conclude(finding{
		severity: inconclusive,
		cause:    unexplained(stallReport),
		evidence: stallReport + tr.goroutine(isStalled),
	})
	return <-tr.outcome
}

// afterBubble returns the finding of a trial that had none while it ran.
func (tr *trial) afterBubble(panicValue any) finding {
	switch message := fmt.Sprint(panicValue); {
	case panicValue == nil:
		return tr.harmless
	case strings.HasPrefix(message, "deadlock"): // how synctest reports a leaked goroutine
		const leak = "goroutine leak: this goroutine was still running a minute after every " +
			"lock was released"
		stack := tr.goroutine(func(string) bool { return true })
		return finding{severity: leftover, cause: leakedGoroutine, evidence: leak + stack}
	default:
		return finding{severity: inconclusive, cause: unexplained(message), evidence: message}
	}
}

// bubbleLabel matches part of a header such as "goroutine 7 [select (durable), synctest bubble 3]:".
var bubbleLabel = regexp.MustCompile(`synctest bubble \d+\b`)

// isStalled reports whether a goroutine with this header keeps the virtual clock from advancing.
func isStalled(header string) bool { return !strings.Contains(header, "(durable)") }

// goroutine returns the stack of one of the trial's goroutines as a paragraph, or "". The format of
// a stack is not guaranteed, so it is only ever an addition to a report.
func (tr *trial) goroutine(matches func(header string) bool) string {
	buf := make([]byte, 4<<20)
	stacks := string(buf[:runtime.Stack(buf, true)])
	for stack := range strings.SplitSeq(stacks, "\n\n") {
		header, _, _ := strings.Cut(stack, "\n")
		label := bubbleLabel.FindString(header)
		if label != "" && label == tr.bubble.Load() && matches(header) {
			return "\n\n" + strings.TrimSpace(stack)
		}
	}
	return ""
}
