package interop

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
)

// smallLocks have a TryLock. Chapter 05's cannot share a key, because its key is a hash.
var smallLocks = []locks.Chapter{
	locks.Small04, locks.Small06, locks.Small07,
}

func TestEmptyPrefixExcludesOtherLibraries(t *testing.T) {
	forEachPair(t, locks.Production, "", testExclusion)
}

// This test removes the prefix from each lock.go, as a reader would in their copy, and runs itself
// again with those files.
func TestEditedLockGoExcludesOtherLibraries(t *testing.T) {
	if os.Getenv("LOCK_GO_IS_EDITED") != "" {
		forEachPair(t, smallLocks, "", testExclusion)
		return
	}
	redistest.Start(t) // Skips this run too if Redis is not installed.
	cmd := exec.Command("go", "test", "-vet=off", "-count=1", "-v", "-run=^"+t.Name()+"$",
		"-overlay="+overlayWithoutPrefix(t))
	cmd.Env = append(os.Environ(), "LOCK_GO_IS_EDITED=1")
	output, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", output)
	require.Contains(t, string(output), "--- PASS: "+t.Name()+"/04-watchdog")
}

// overlayWithoutPrefix returns the file for go's -overlay flag.
func overlayWithoutPrefix(t *testing.T) string {
	write := func(data []byte) string {
		name := filepath.Join(t.TempDir(), "file")
		require.NoError(t, os.WriteFile(name, data, 0o644))
		return name
	}
	replace := map[string]string{}
	for _, ch := range smallLocks {
		name, err := filepath.Abs("../../../" + ch.Dir + "/lock.go")
		require.NoError(t, err)
		source, err := os.ReadFile(name)
		require.NoError(t, err)
		replace[name] = write(bytes.Replace(source, []byte(`"lock:"`), []byte(`""`), 1))
	}
	overlay, err := json.Marshal(struct{ Replace map[string]string }{replace})
	require.NoError(t, err)
	return write(overlay)
}

func testExclusion(t *testing.T, p pair) {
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
}

func TestDifferentPrefixAllowsTwoHolders(t *testing.T) {
	forEachPair(t, slices.Concat(locks.Production, smallLocks), "lock:", func(t *testing.T, p pair) {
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

// forEachPair passes prefix to the production locks.
func forEachPair(t *testing.T, chapters []locks.Chapter, prefix string, test func(*testing.T, pair)) {
	libraries := []struct {
		name     string
		maxNodes int
		newLock  func([]redis.UniversalClient) tryLockFunc
	}{
		{name: "redsync", maxNodes: 3, newLock: newRedsync},
		{name: "bsm", maxNodes: 1, newLock: newBSM},
	}
	for _, ch := range chapters {
		for _, library := range libraries {
			t.Run(ch.Name()+"/"+library.name, func(t *testing.T) {
				var nodes []redis.UniversalClient
				for range min(ch.Nodes, library.maxNodes) {
					nodes = append(nodes, redistest.Start(t).Client(t))
				}
				test(t, pair{
					ours:    newChapterLock(t, ch, prefix, nodes),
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
