package timeline

import (
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/sim"
)

// Each case fails on purpose, so it runs in a subprocess.
func TestRunPrintsTheTimelineOfAFailure(t *testing.T) {
	for name, fail := range map[string]func(t *testing.T, w *sim.World){
		"require on the test":  func(t *testing.T, _ *sim.World) { require.Fail(t, "on purpose") },
		"require on the world": func(_ *testing.T, w *sim.World) { require.Fail(w, "on purpose") },
		"assert on the world":  func(_ *testing.T, w *sim.World) { assert.Fail(w, "on purpose") },
	} {
		t.Run(name, func(t *testing.T) {
			if os.Getenv("TIMELINE_SUBPROCESS") != "" {
				Run(t, func(w *sim.World) {
					w.AdvanceTo(time.Second)
					w.AddClient("A", w.AddNode("Redis")).Redis().Get(w.T().Context(), key)
					fail(t, w)
				})
				return
			}
			cmd := exec.Command(os.Args[0], "-test.run="+t.Name(), "-test.timeout=1m")
			cmd.Env = append(os.Environ(), "TIMELINE_SUBPROCESS=1")
			out, err := cmd.CombinedOutput()
			require.Error(t, err)
			assert.Regexp(t, `(?s)report_test.go:\d+.*on purpose.*  1s  GET → nil`, string(out))
			assert.NotContains(t, string(out), "panic")
		})
	}
}
