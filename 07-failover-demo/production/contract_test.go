package failover_test

import (
	"testing"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/tests/contract"
)

// TestContract runs the conformance suite that all locks share, in virtual time: lost replies,
// outages, cancelled contexts and invalid input.
func TestContract(t *testing.T) { contract.Run(t, locks.Production07) }

// TestRenewal runs the part of the suite that covers the watchdog, the deadline and Extend.
func TestRenewal(t *testing.T) { contract.RunRenewal(t, locks.Production07) }
