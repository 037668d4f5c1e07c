package sim_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/term"
)

// lateDelete pauses A before its DEL until the key has expired and B has acquired the lock.
func lateDelete(w *sim.World) {
	n := w.AddNode("Redis")
	a, b := w.AddClient("A", n), w.AddClient("B", n)
	lock := func(c *sim.Client) func() {
		return func() { c.Redis().Do(context.Background(), "SET", "lock:x", "1", "NX", "PX", 30_000) }
	}
	a.Do(lock(a))
	w.AdvanceTo(29 * time.Second)
	a.PauseBefore(resp.Releases)
	a.Do(func() { a.Redis().Del(context.Background(), "lock:x") })
	w.AdvanceTo(31 * time.Second)
	b.Do(lock(b))
	w.AdvanceTo(32 * time.Second)
	a.Resume()
}

func Example() {
	t := &testing.T{} // Use your test's t.

	h := sim.Run(t, lateDelete)
	f := sim.Check(h)
	if f.Verdict != sim.Safe {
		t.Errorf("%s", timeline.Render(h, f, term.NoColour))
	}
}

// Example cannot run without a real *testing.T, so this test checks its output.
func TestExample(t *testing.T) {
	h := sim.Run(t, lateDelete)
	require.Equal(t, strings.TrimPrefix(`
   time  A                         B                         lock:x
     0s  SET NX PX 30000 → OK                                A, TTL 30s
    29s  pauses before DEL
    30s  ‖                                                   expired
    31s  ‖                         SET NX PX 30000 → OK      B, TTL 30s
    32s  resumes
>>       DEL → 1                                             free

wrong lock released: at 32s A deletes the key that B has held since 31s.
`, "\n"), timeline.Render(h, sim.Check(h), term.NoColour))
}
