package sim

import (
	"runtime/debug"
	"sync"

	"github.com/redis/go-redis/v9/logging"
	lua "github.com/yuin/gopher-lua"
)

// TuneProcess makes simulations faster and quieter. Its settings are process-wide, so call it from
// TestMain, and never from a library that other projects' tests import.
func TuneProcess() {
	// A simulation has a small live heap and produces much garbage.
	debug.SetGCPercent(400)

	// miniredis creates an interpreter for every EVAL. Lock scripts need only small stacks.
	lua.RegistrySize = 1024
	lua.CallStackSize = 64

	SilenceRedisLog()
}

var silenceOnce sync.Once

// SilenceRedisLog turns off the process-wide log of go-redis, which reports every failed dial.
// Call it before any test runs: it would race with a goroutine that an earlier test left behind.
func SilenceRedisLog() {
	silenceOnce.Do(logging.Disable)
}
