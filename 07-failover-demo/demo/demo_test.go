package main

import (
	"context"
	"io"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/testenv"
)

// testAct runs an act with each lock. TestMetricsDistinguishTheActs covers lock 04.
func testAct(t *testing.T, act string, locks ...string) {
	t.Parallel()
	for _, lock := range locks {
		t.Run(lock, func(t *testing.T) {
			if sim.RaceDetector && (act != actFailover || lock != "07") {
				t.Skip("slow under the race detector; TestFailover/07 runs the same code")
			}
			t.Parallel()
			requireDocumentedOutcome(t, newDemo(t, act, lock))
		})
	}
}

// Losing an unreplicated key breaks a single-node lock, but not a quorum lock.
func TestFailover(t *testing.T) { testAct(t, actFailover, "03", "06", "07") }

// The holder must not learn of its loss from a renewal while the other workers are delayed.
func TestFailoverWithDelayedWaiters(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	const delay = 20 * time.Second
	d := newDemo(t, actFailover, "04")
	beforeFailover(d, func(s *sale) {
		for _, waiter := range s.pool.workers[firstWorker+1:] {
			waiter.Hang()
			resume := time.AfterFunc(delay, waiter.Resume)
			s.scope.Cleanup(func() { resume.Stop() })
		}
	})

	result := requireDocumentedOutcome(t, d)[0]

	require.Greater(t, result.Duration, delay, "the waiters were not delayed")
}

// A restart with persistence preserves mutual exclusion.
func TestRestarts(t *testing.T) { testAct(t, actRestarts, "03", "07") }

// Only a fencing token stops the write of a holder that paused after checking its lease.
func TestPausedHolder(t *testing.T) { testAct(t, actPausedHolder, "06", "07") }

// Lock 03 expires without telling its holder. Lock 07 renews on its other four nodes.
func TestHungRedis(t *testing.T) { testAct(t, actHungRedis, "03", "07") }

// Local mutexes oversell, which proves that the sale has contention. A Redis lock does not.
func TestNoFaultOnEmbeddedServers(t *testing.T) {
	t.Parallel()
	requireDocumentedOutcome(t, newEmbeddedDemo(t, actNoFault, "00,03"))
}

// The outcomes are the same when workers take longer to start than a lease lasts.
func TestSlowStart(t *testing.T) {
	t.Setenv(startDelayEnv, (shortTTL + time.Second).String())
	requireDocumentedOutcome(t, newDemo(t, actPausedHolder+","+actHungRedis, "03"))
}

// WAIT detects a lagging replica only on the connection that wrote, and does not control which
// replica is promoted.
// Covers F2 in docs/faults.md.
func TestWait(t *testing.T) {
	t.Parallel()
	d := newDemo(t, "wait", "")
	d.keepFiles = true     // also test -keep
	d.log.out = io.Discard // the path can be of any length
	all, err := d.runWaitAct(t.Context())

	kept := regexp.MustCompile(`kept in (.+)`).FindStringSubmatch(d.log.transcript.String())
	require.NotNil(t, kept)
	require.DirExists(t, kept[1])
	require.NoError(t, os.RemoveAll(kept[1]))

	require.NoError(t, err)
	require.Len(t, all, 4)
	require.NoError(t, results{Wait: all}.check())
}

// The occasional worker eventually acquires both locks.
func TestQueue(t *testing.T) {
	d := newDemo(t, "queue", "")
	require.NoError(t, d.run(t.Context()))
	require.Regexp(t, `04-watchdog/fair +\d+ +\d+ ms\n`, d.log.transcript.String())
}

func TestActsThatNeedRedisAreSkipped(t *testing.T) {
	d := newEmbeddedDemo(t, "2,wait,queue", "")
	require.NoError(t, d.run(t.Context()))
	for _, act := range []string{"2", "wait", "queue"} {
		require.Contains(t, d.log.transcript.String(), "Act "+act+" skipped: it needs redis-server")
	}
}

func TestUndocumentedOutcomeFails(t *testing.T) {
	d := newEmbeddedDemo(t, actNoFault, "03")
	d.acts[0].oversells = []string{"03"}
	require.ErrorContains(t, d.run(t.Context()), "not as documented: act 1 with 03-safe-release")
	require.Contains(t, d.log.transcript.String(), "NOT AS DOCUMENTED")
}

// Ctrl-C in the middle of an act leaves no process, goroutine or file behind.
func TestInterrupt(t *testing.T) {
	d := newDemo(t, actHungRedis, "03")
	existing := goleak.IgnoreCurrent()
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	d.log.out = onOutput{text: "03-safe-release: Redis hangs", call: cancel}

	require.ErrorContains(t, d.run(ctx), "interrupted")

	files, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, files)
	goleak.VerifyNone(t, existing) // a live process would have a goroutine waiting for it
}
