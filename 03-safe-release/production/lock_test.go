// These tests are copied with the lock. Package coretest has those that all locks share.

package saferelease_test

import (
	"testing"

	saferelease "example.com/redislock/03-safe-release/production"
	"example.com/redislock/internal/lockcore/coretest"
)

var suite = coretest.Suite[*saferelease.Locker, *saferelease.Lock, saferelease.Option]{
	New:           coretest.OneNode(saferelease.New),
	FromContext:   saferelease.FromContext,
	WithBackoff:   saferelease.WithBackoff,
	WithPatience:  saferelease.WithPatience,
	WithMaxWait:   saferelease.WithMaxWait,
	WithHolder:    saferelease.WithHolder,
	WithKeyPrefix: saferelease.WithKeyPrefix,
}

func TestBasics(t *testing.T) { suite.RunBasics(t) }
