package locktest

import (
	"testing"

	"example.com/redislock/internal/harness/sim"
)

// StallTimeout lets a test shorten that timeout.
var StallTimeout = &stallTimeout

// Flushing the pools would double the time of these tests, so only those that need it enable it.
func init() { flushPools = func() {} }

// EnableFlush restores the normal behaviour for one test.
func EnableFlush(t *testing.T) {
	disabled := flushPools
	t.Cleanup(func() { flushPools = disabled })
	flushPools = sim.FlushPools
}

// Summary returns what Test prints first.
func Summary(t *testing.T, adapter Adapter) (string, error) {
	findings, err := examine(t, adapter)
	if err != nil {
		return "", err
	}
	return summary(adapter, findings), nil
}
