package main

import (
	"context"
	"flag"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/redistest"
)

// startDelayEnv delays the start of every worker, as a loaded machine would.
const startDelayEnv = "FLASH_SALE_LATE"

// Like the demo, the test binary runs itself as the workers.
func TestMain(m *testing.M) {
	if os.Getenv(workerEnv) != "" {
		delay, _ := time.ParseDuration(os.Getenv(startDelayEnv))
		time.Sleep(delay)
		main()
		return
	}
	flag.Parse()
	_ = flag.Set("test.parallel", "6") // the acts are mostly idle
	// By default, the race detector delays every worker's exit by a second.
	_ = os.Setenv("GORACE", "atexit_sleep_ms=0 "+os.Getenv("GORACE"))
	os.Exit(redistest.RunWithSecretCheck(m))
}

// newEmbeddedDemo returns a small demo of the given acts and locks that needs no redis-server.
// The arguments are the values of -act and -lock, so "" selects all.
func newEmbeddedDemo(t *testing.T, acts, locks string) *demo {
	d := &demo{
		options: options{workerCount: 4, outage: 300 * time.Millisecond, embedded: true},
		log:     &console{out: narrowTerminal{t}, isTerminal: true},
	}
	require.NoError(t, d.selectActs(acts))
	require.NoError(t, d.selectLocks(locks))
	return d
}

// newDemo is newEmbeddedDemo on real servers.
func newDemo(t *testing.T, acts, locks string) *demo {
	redistest.Start(t) // skips or fails the test if redis-server is missing
	d := newEmbeddedDemo(t, acts, locks)
	d.embedded = false
	return d
}

// requireDocumentedOutcome runs the demo's sales and returns their results.
func requireDocumentedOutcome(t *testing.T, d *demo) []saleResult {
	t.Helper()
	sales := d.runSales(t.Context())
	require.Len(t, sales, len(d.acts)*len(d.locks))
	require.NoError(t, results{Sales: sales}.check(), d.log.transcript.String())
	return sales
}

// beforeFailover makes a demo of act 2 call f when it is about to kill the primary.
func beforeFailover(d *demo, f func(*sale)) {
	d.acts[0].inject = func(ctx context.Context, s *sale) error {
		d.log.out = onOutput{text: "failing over", call: func() { f(s) }}
		return failOver(ctx, s)
	}
}

// onOutput is a writer that calls a function when it sees a text.
type onOutput struct {
	text string
	call func()
}

func (o onOutput) Write(p []byte) (int, error) {
	if strings.Contains(string(p), o.text) {
		o.call()
	}
	return len(p), nil
}

// narrowTerminal discards output, and fails the test if a line exceeds 80 columns.
type narrowTerminal struct{ t *testing.T }

func (n narrowTerminal) Write(p []byte) (int, error) {
	text := strings.NewReplacer(eraseLine, "\n", "\t", "        ").Replace(string(p))
	for line := range strings.SplitSeq(text, "\n") {
		assert.LessOrEqual(n.t, len(line), 80, line)
	}
	return len(p), nil
}
