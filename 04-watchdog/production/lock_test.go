// These tests are copied with the lock. Package coretest has those that all locks share.

package watchdog_test

import (
	"testing"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/lockcore/coretest"
)

var suite = coretest.Suite[*watchdog.Locker, *watchdog.Lock, watchdog.Option]{
	New:                coretest.OneNode(watchdog.New),
	FromContext:        watchdog.FromContext,
	WithBackoff:        watchdog.WithBackoff,
	WithPatience:       watchdog.WithPatience,
	WithMaxWait:        watchdog.WithMaxWait,
	WithHolder:         watchdog.WithHolder,
	WithKeyPrefix:      watchdog.WithKeyPrefix,
	WithRenewEvery:     watchdog.WithRenewEvery,
	WithRequestTimeout: watchdog.WithRequestTimeout,
	WithMaxHold:        watchdog.WithMaxHold,
}

func TestBasics(t *testing.T) { suite.RunBasics(t) }

func TestWatchdog(t *testing.T) { suite.RunWatchdog(t) }
