// These tests are copied with the lock. Package coretest has those that all locks share.

package redlock_test

import (
	"testing"

	redlock "example.com/redislock/06-redlock/production"
	"example.com/redislock/internal/lockcore/coretest"
)

const (
	name = coretest.Name
	key  = coretest.Key
	ttl  = coretest.TTL
)

var suite = coretest.Suite[*redlock.Locker, *redlock.Lock, redlock.Option]{
	New:                redlock.New,
	FromContext:        redlock.FromContext,
	WithBackoff:        redlock.WithBackoff,
	WithPatience:       redlock.WithPatience,
	WithMaxWait:        redlock.WithMaxWait,
	WithHolder:         redlock.WithHolder,
	WithKeyPrefix:      redlock.WithKeyPrefix,
	WithRenewEvery:     redlock.WithRenewEvery,
	WithRequestTimeout: redlock.WithRequestTimeout,
	WithMaxHold:        redlock.WithMaxHold,
}

func TestBasics(t *testing.T) { suite.RunBasics(t) }

func TestWatchdog(t *testing.T) { suite.RunWatchdog(t) }

func TestQuorum(t *testing.T) { suite.RunQuorum(t) }
