package monitor_test

import (
	"testing"

	old04 "example.com/redislock/internal/integration/backward-compat/testdata/released/04-watchdog"
	oldfair "example.com/redislock/internal/integration/backward-compat/testdata/released/e31c5a0/fair"
)

// A service may update its copy of the monitor and keep its copy of the lock.
func TestHookWithLocksFromOlderReleases(t *testing.T) {
	t.Run("9324c4e", func(t *testing.T) {
		m, rdb := newHookedRedis(t)
		checkHookCounts(t, m, old04.New(rdb))
	})
	t.Run("e31c5a0", func(t *testing.T) {
		m, rdb := newHookedRedis(t)
		checkHookCounts(t, m, oldfair.New(rdb))
	})
}
