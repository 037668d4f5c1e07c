package safety_test

import (
	"context"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/redistest"
)

// Redis restarts without its data, and another client acquires every lock. The old holder must find
// out, whether its work ends first or a renewal comes first. Over TLS, go-redis does not notice
// that the connection is closed, so the first command fails and is sent again.
func TestLostLockIsReported(t *testing.T) {
	t.Parallel()
	var wg sync.WaitGroup
	for name, tc := range map[string]struct {
		start  func(*testing.T, redistest.Config) *topology
		config redistest.Config
	}{
		"standalone":             {standalone, managed()},
		"standalone without TLS": {standalone, withoutTLS(managed())},
		"auto-pipelining":        {autoPipelined, managed()},
		"independent nodes":      {independentNodes, managed()},
	} {
		wg.Go(func() {
			t.Run(name, func(t *testing.T) {
				testRestartWithoutData(t, tc.start(t, withoutPersistence(tc.config)))
			})
		})
	}
	wg.Wait()
}

func testRestartWithoutData(t *testing.T, topo *topology) {
	var finishing, renewing []*holder
	for _, ch := range topo.usableLocks() {
		if ch.IsSmall {
			continue // Its Do does not expose the lock.
		}
		for _, s := range []settings{recommended, defaults} {
			spec := clientSpec{chapter: ch, settings: s, user: holderUser}
			name := ch.Name() + ":" + string(s)
			finishing = append(finishing, startHolder(t, topo, spec, name+":1", endlessTTL))
			if renews(ch) {
				renewing = append(renewing, startHolder(t, topo, spec, name+":2", mediumTTL))
			}
		}
	}

	restartServers(t, topo.primaries, func() {})
	for _, h := range finishing {
		spec := clientSpec{chapter: h.chapter, settings: recommended, user: workerUser}
		rival := startHolder(t, topo, spec, h.lock.Key(), endlessTTL) // so the key is gone
		err := h.finish()
		assert.True(t, reportsLoss(h.chapter, err), "%s: Do returned %v after a loss", h.name, err)
		assert.NoError(t, rival.finish(), "%s: the next holder", h.name)
	}
	for _, h := range renewing {
		cancelled := func() bool { return h.ctx.Err() != nil }
		assert.Eventually(t, cancelled, waitTimeout, pollInterval, "%s: still working", h.name)
		assert.ErrorIs(t, context.Cause(h.ctx), h.chapter.ErrLockLost, h.name)
		assert.ErrorIs(t, h.finish(), h.chapter.ErrLockLost, h.name)
	}
}
