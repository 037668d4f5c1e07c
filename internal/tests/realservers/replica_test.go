package realservers_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
)

// After a planned failover, B uses the new primary, but A is still connected to the old one, which
// is now a replica. Only replica-read-only keeps A out.
func TestWritableReplicaGrantsTheLockTwice(t *testing.T) {
	redistest.NeedVersion(t, "6.2", "FAILOVER")
	t.Parallel()
	for _, ch := range []locks.Chapter{
		locks.Small03, locks.Small04, locks.Small05,
		locks.Production03, locks.Production04, locks.Production05, locks.Fair,
	} {
		t.Run(ch.Name(), func(t *testing.T) {
			t.Parallel()
			oldPrimary := redistest.Start(t, "--replica-read-only", "no")
			newPrimary := oldPrimary.StartReplica()
			oldPrimary.FailOverTo(newPrimary)
			replica := oldPrimary.Client(t)
			opts := locks.Options{RequestTimeout: 3 * time.Second} // for a busy machine
			a, b := ch.New(opts, replica), ch.New(opts, newPrimary.Client(t))

			heldByA, err := a.TryLock(ctx, "order:1", ttl)
			require.NoError(t, err)
			heldByB, err := b.TryLock(ctx, "order:1", ttl)
			require.NoError(t, err, "there are two holders")
			assert.NoError(t, heldByB.Unlock(ctx))
			_ = heldByA.Unlock(ctx) // B's writes may have replaced its key.

			require.NoError(t, replica.ConfigSet(ctx, "replica-read-only", "yes").Err())
			_, err = a.TryLock(ctx, "order:2", ttl)
			assert.ErrorContains(t, err, "READONLY")
			heldByB, err = b.TryLock(ctx, "order:2", ttl)
			require.NoError(t, err, "B is the only holder")
			assert.NoError(t, heldByB.Unlock(ctx))
		})
	}
}
