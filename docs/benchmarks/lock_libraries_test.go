package main

import (
	"context"
	"testing"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The chapters' backoff would retry within 10 ms. A slow machine only makes the retries rarer.
func TestRedsyncKeepsItsRetryDelay(t *testing.T) {
	const shortestDelay = 50 * time.Millisecond
	nodes := startServers(t, 1)
	c := redsyncLock(nodes.connect(t, loopback), waitForAll).newClient()
	_, err := c.lock(t.Context(), "order:1")
	require.NoError(t, err)

	start := time.Now()
	ctx, cancel := context.WithTimeout(t.Context(), shortestDelay)
	defer cancel()
	_, err = c.lock(ctx, "order:1")
	require.ErrorIs(t, err, redsync.ErrFailed)
	maxRetries := int(time.Since(start) / shortestDelay)

	const firstAttempts = 2 // the holder's and the waiter's
	attempts := int(nodes.sumInfo(t, "commandstats", "cmdstat_set:calls="))
	assert.Positive(t, attempts)
	assert.LessOrEqual(t, attempts, firstAttempts+maxRetries)
}
