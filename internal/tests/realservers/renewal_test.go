package realservers_test

import (
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
)

// renewers has one lock for each renewal script.
var renewers = []locks.Chapter{locks.Production04, locks.Production05}

// holdWithLongerTTL acquires the lock, and gives its key a longer TTL, as a failed Extend can.
func holdWithLongerTTL(t *testing.T, locker locks.Locker, admin *redis.Client) locks.Lease {
	lock, err := locker.TryLock(ctx, "order:1", time.Hour)
	require.NoError(t, err)
	t.Cleanup(func() { _ = lock.Unlock(ctx) })
	require.NoError(t, admin.PExpire(ctx, lockKey, 48*time.Hour).Err())
	return lock.(locks.Lease)
}

func TestRenewalShortensALongerTTLUnderTheDocumentedACL(t *testing.T) {
	t.Parallel()
	for _, ch := range renewers {
		admin := startWithUser(t, documentedRules(ch))
		lease := holdWithLongerTTL(t, restrictedLocker(t, ch, []*redis.Client{admin}), admin)

		require.NoError(t, lease.Extend(ctx, 2*time.Hour), "%s finds the longer TTL", ch.Name())
		require.NoError(t, lease.Extend(ctx, 2*time.Hour), "%s shortens it", ch.Name())
		assert.InDelta(t, 120, admin.PTTL(ctx, lockKey).Val().Minutes(), 1, ch.Name())
		assert.Empty(t, redistest.Denials(t, admin))
	}
}

func TestLongerTTLOnADemotedPrimaryIsNoRenewal(t *testing.T) {
	redistest.NeedVersion(t, "6.2", "FAILOVER")
	t.Parallel()
	for _, ch := range renewers {
		oldPrimary := redistest.Start(t)
		newPrimary := oldPrimary.StartReplica()
		rdb := oldPrimary.Client(t)
		lease := holdWithLongerTTL(t, ch.New(locks.Options{RequestTimeout: requestTimeout}, rdb), rdb)
		deadline := lease.Until()
		oldPrimary.FailOverTo(newPrimary)

		assert.ErrorContains(t, lease.Extend(ctx, 2*time.Hour), "READONLY", ch.Name())
		assert.Equal(t, deadline, lease.Until(), ch.Name())
		newPrimary.FailOverTo(oldPrimary) // so that the release succeeds
	}
}
