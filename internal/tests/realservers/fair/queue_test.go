package fair_test

import (
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/harness/redistest"
)

func TestUnlockReportsALostLockWhileOthersWait(t *testing.T) {
	rdb := redistest.Start(t).Client(t)
	held := mustLock(t, fair.New(rdb))
	waiter := startWaiter(t, fair.New(rdb))
	awaitQueueLength(t, rdb, 1)

	require.NoError(t, rdb.Del(ctx, lockKey).Err())

	require.ErrorIs(t, held.Unlock(ctx), fair.ErrNotHeld)
	<-waiter
}

// If Redis loses its data, the waiters queue again, and the old holder's Unlock reports the loss.
func TestWaitersRequeueAfterDataLoss(t *testing.T) {
	server := redistest.Start(t)
	admin := server.Client(t)
	locker := fair.New(server.Client(t))
	held := mustLock(t, locker)
	var wg sync.WaitGroup
	var holders atomic.Int32
	for range 20 {
		wg.Go(func() { holdBriefly(t, locker, &holders) })
	}
	awaitQueueLength(t, admin, 20)

	require.NoError(t, admin.FlushAll(ctx).Err())

	wg.Wait()
	require.ErrorIs(t, held.Unlock(ctx), fair.ErrNotHeld)
}
