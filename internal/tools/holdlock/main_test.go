package main

import (
	"io"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// runMainEnv makes the test binary behave as the program.
const runMainEnv = "HOLDLOCK_TEST_RUN_MAIN"

func TestMain(m *testing.M) {
	if os.Getenv(runMainEnv) != "" {
		main()
		return
	}
	m.Run()
}

func TestInvalidConfig(t *testing.T) {
	addr := startEmbedded(t)
	for _, test := range []struct {
		cfg  config
		want string
	}{
		{config{}, "use CH=01 to CH="},
		{config{chapter: "00"}, `no chapter "00"`},
		{config{chapter: "04", ttl: time.Millisecond}, "at least 1s"},
		{config{chapter: "04", ttl: defaultTTL, addrs: addr + "," + addr}, "uses one server"},
		{config{chapter: "06", ttl: defaultTTL, addrs: addr + "," + addr}, "twice"},
		{config{chapter: "06", ttl: defaultTTL, addrs: addr + ","}, "host:port"},
		{config{chapter: "04", ttl: defaultTTL, addrs: "redis://:secret@" + addr}, "host:port"},
	} {
		err := run(t.Context(), test.cfg, io.Discard)
		require.ErrorContains(t, err, test.want)
		assert.NotContains(t, err.Error(), "secret")
	}
}

func TestServerLifetime(t *testing.T) {
	for usedFor, want := range map[time.Duration]time.Duration{
		0:               time.Minute,
		5 * time.Minute: 6 * time.Minute,
		24 * time.Hour:  maxLifetime,
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			waitUntilIdle(t.Context(), time.Minute, func() bool {
				return time.Since(start) <= usedFor
			})
			assert.Equal(t, want, time.Since(start), "in use for %v", usedFor)
		})
	}
}
