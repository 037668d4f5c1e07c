package safety_test

import (
	"context"
	"crypto/rand"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/testenv"
)

// Redis restarts without its data, and another client acquires every lock. The old holder must find
// out, whether its work ends first or a renewal comes first. Over TLS, go-redis does not notice
// that the connection is closed, so the first command fails and is sent again.
func TestLostLockIsReported(t *testing.T) {
	needManagedServers(t)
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
	var smallChecks []func()
	for _, ch := range topo.usableLocks() {
		if ch.IsSmall {
			smallChecks = append(smallChecks, holdSmallLocks(t, topo, ch))
			continue
		}
		for _, s := range []settings{recommended, defaults} {
			spec := clientSpec{chapter: ch, settings: s, user: holderUser}
			name := ch.Name() + ":" + string(s)
			finishing = append(finishing, startHolder(t, topo, spec, name+":1", endlessTTL))
			if renews(ch) {
				spec.renewEvery = 3 * time.Second // The deadline is too far off to cancel the work.
				renewing = append(renewing, startHolder(t, topo, spec, name+":2", endlessTTL))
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
		require.Eventually(t, cancelled, waitTimeout, pollInterval, "%s: still working", h.name)
		assert.ErrorIs(t, context.Cause(h.ctx), h.chapter.ErrLockLost, h.name)
		assert.ErrorIs(t, h.finish(), h.chapter.ErrLockLost, h.name)
	}
	for _, check := range smallChecks {
		check()
	}
}

// holdSmallLocks acquires a lock.go's locks with TryLock. The returned function checks that their
// loss is reported: by Unlock, and with a watchdog also by the lease's context. The deadline could
// cancel that context too; each chapter's TestRefusedRenewalCancelsTheWork rules that out.
func holdSmallLocks(t *testing.T, topo *topology, ch locks.Chapter) (checkLost func()) {
	spec := clientSpec{chapter: ch, settings: recommended, user: holderUser}
	locker := topo.newLocker(t, spec, locks.Options{})
	acquire := func(ttl time.Duration) (lock locks.Lock) {
		err := testenv.RetryTimeouts(t.Context(), testenv.NodeTimeout, func() (err error) {
			name := ch.Name() + ":" + rand.Text() // An attempt that times out can leave its key.
			lock, err = locker.TryLock(t.Context(), name, ttl)
			return err
		})
		require.NoError(t, err, ch.Name())
		return lock
	}
	finishing, renewing := acquire(endlessTTL), acquire(mediumTTL)

	return func() {
		assert.ErrorIs(t, finishing.Unlock(t.Context()), ch.ErrLockLost, ch.Name())
		if renews(ch) {
			ctx := renewing.(interface{ Context() context.Context }).Context()
			cancelled := func() bool { return ctx.Err() != nil }
			assert.Eventually(t, cancelled, waitTimeout, pollInterval, ch.Name())
			assert.ErrorIs(t, context.Cause(ctx), ch.ErrLockLost, ch.Name())
		}
		assert.ErrorIs(t, renewing.Unlock(t.Context()), ch.ErrLockLost, ch.Name())
	}
}
