package interop

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/locks"
	"example.com/redislock/internal/redistest"
)

func TestEmptyPrefixExcludesOtherLibraries(t *testing.T) {
	forEachPair(t, "", func(t *testing.T, p pair) {
		requireExcludes(t, p.theirs, p.ours)
		requireExcludes(t, p.ours, p.theirs)

		const rounds = 20
		workers := []tryLockFunc{p.ours, p.theirs, p.ours, p.theirs}
		require.NoError(t, p.storage.Set(t.Context(), "sum", 0, 0).Err())
		var wg sync.WaitGroup
		for _, tryLock := range workers {
			wg.Go(func() {
				for range rounds {
					if !assert.NoError(t, increment(t.Context(), tryLock, p.storage)) {
						return
					}
				}
			})
		}
		wg.Wait()
		sum, err := p.storage.Get(t.Context(), "sum").Int()
		require.NoError(t, err)
		require.Equal(t, rounds*len(workers), sum)
	})
}

func TestDifferentPrefixAllowsTwoHolders(t *testing.T) {
	forEachPair(t, "lock:", func(t *testing.T, p pair) {
		unlockTheirs, err := p.theirs(t.Context())
		require.NoError(t, err)
		unlockOurs, err := p.ours(t.Context())
		require.NoError(t, err)
		require.NoError(t, unlockTheirs(t.Context()))
		require.NoError(t, unlockOurs(t.Context()))
	})
}

// A pair is one of our locks and another library's, on the same nodes.
type pair struct {
	ours, theirs tryLockFunc
	storage      redis.UniversalClient
}

func forEachPair(t *testing.T, prefix string, test func(*testing.T, pair)) {
	libraries := []struct {
		name     string
		maxNodes int
		newLock  func([]redis.UniversalClient) tryLockFunc
	}{
		{name: "redsync", maxNodes: 3, newLock: newRedsync},
		{name: "bsm", maxNodes: 1, newLock: newBSM},
	}
	for _, ch := range locks.Packages {
		if ch.Number() < "03" {
			continue // these locks have no key prefix option
		}
		for _, library := range libraries {
			t.Run(ch.Dir+"/"+library.name, func(t *testing.T) {
				var nodes []redis.UniversalClient
				for range min(ch.Nodes, library.maxNodes) {
					nodes = append(nodes, redistest.Start(t).Client(t))
				}
				test(t, pair{
					ours:    newChapterLock(t, ch.Dir, prefix, nodes),
					theirs:  library.newLock(nodes),
					storage: nodes[0],
				})
			})
		}
	}
}

func requireExcludes(t *testing.T, holder, rival tryLockFunc) {
	t.Helper()
	unlock, err := acquire(t.Context(), holder)
	require.NoError(t, err)
	_, err = rival(t.Context())
	require.ErrorIs(t, err, errBusy)
	require.NoError(t, unlock(t.Context()))
}

// acquire polls for the lock for up to a minute.
func acquire(ctx context.Context, tryLock tryLockFunc) (unlockFunc, error) {
	deadline := time.Now().Add(time.Minute)
	for {
		unlock, err := tryLock(ctx)
		if !errors.Is(err, errBusy) || time.Now().After(deadline) {
			return unlock, err
		}
		time.Sleep(rand.N(10 * time.Millisecond))
	}
}

// increment does a read-modify-write, which loses updates without mutual exclusion.
func increment(ctx context.Context, tryLock tryLockFunc, rdb redis.UniversalClient) (err error) {
	unlock, err := acquire(ctx, tryLock)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unlock(ctx)) }()

	sum, err := rdb.Get(ctx, "sum").Int()
	if err != nil {
		return err
	}
	time.Sleep(time.Millisecond)
	return rdb.Set(ctx, "sum", sum+1, 0).Err()
}
