package setnxpx_test

import (
	"testing"

	"example.com/redislock/internal/contract"
	"example.com/redislock/internal/locks"
)

// TestContract runs the conformance suite that all locks share, in virtual time: lost replies,
// outages, cancelled contexts and invalid input.
// It also confirms the flaws that later chapters fix.
func TestContract(t *testing.T) { contract.Run(t, locks.SetNXPX) }
