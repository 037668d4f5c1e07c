package fair_test

import (
	"bufio"
	"fmt"
	"net"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/redistest"
)

// maxSilence is how long a waiter counts as alive after its last request. It is shorter than both
// a worker's lease and its queue entry.
const maxSilence = workerTTL * 9 / 10

var callName = regexp.MustCompile(`call-\d+-\d+`)

// orderChecker verifies FIFO order from the output of MONITOR.
type orderChecker struct {
	caller     string // whose command or script is running
	previous   string // the last command
	waiters    map[string]*queuedCall
	finished   map[string]bool // the calls that have returned a lock
	checked    int
	violations []string
}

// queuedCall is a call of Lock that is in the queue. Times are since the Unix epoch.
type queuedCall struct {
	arrived, lastSeen time.Duration
	wasPaused         bool // it may have kept its old position, or have a new one
}

func startOrderChecker(t *testing.T, server *redistest.Server) (stop func() *orderChecker) {
	t.Helper()
	conn, err := net.Dial("tcp", server.Addr())
	require.NoError(t, err)
	_, err = fmt.Fprint(conn, "MONITOR\r\n")
	require.NoError(t, err)

	c := &orderChecker{waiters: map[string]*queuedCall{}, finished: map[string]bool{}}
	var wg sync.WaitGroup
	wg.Go(func() {
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			c.observe(lines.Text())
		}
	})
	return func() *orderChecker {
		_ = conn.Close()
		wg.Wait()
		return c
	}
}

// observe handles a line such as `+1700000000.123456 [0 lua] "HSET" "places:..." ...`.
func (c *orderChecker) observe(line string) {
	seconds, command, _ := strings.Cut(line, " ")
	now, err := time.ParseDuration(seconds + "s")
	if err != nil {
		return // MONITOR's own reply
	}
	// The acquire script reads the key only if its SET has failed. Otherwise the caller has left
	// the queue, and joins it again if the reply times out.
	if strings.Contains(c.previous, `"SET" "lock:`) && !strings.Contains(command, `"GET" "lock:`) {
		c.acquired(now)
	}
	c.previous = command

	if !strings.HasPrefix(command, "[0 lua]") {
		c.caller = callName.FindString(command)
	}
	switch {
	case strings.Contains(command, `"HSET" "places:`):
		c.queued(now)
	case strings.Contains(command, `"set" "marker"`):
		// The caller has stopped waiting, even if an attempt that timed out queues it again.
		c.finished[c.caller] = true
	}
}

// queued records that the caller has created or renewed its queue entry.
func (c *orderChecker) queued(now time.Duration) {
	call, known := c.waiters[c.caller]
	if !known || now-call.lastSeen >= maxSilence {
		call = &queuedCall{arrived: now, wasPaused: known}
		c.waiters[c.caller] = call
	}
	call.lastSeen = now
}

// acquired checks that the caller, which now holds the lock, has overtaken no live waiter.
func (c *orderChecker) acquired(now time.Duration) {
	holder, known := c.waiters[c.caller]
	delete(c.waiters, c.caller)
	if !known || holder.wasPaused {
		return
	}
	c.checked++
	for name, other := range c.waiters {
		waiting := !c.finished[name] && now-other.lastSeen < maxSilence
		if waiting && other.arrived < holder.arrived {
			c.violations = append(c.violations, c.caller+" overtook "+name)
		}
	}
}
