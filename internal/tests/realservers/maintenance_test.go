package realservers_test

import (
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog"
	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/testenv"
)

// This follows the check that opens "Planned failovers" in docs/redis-setup.md.
func TestFailoverCheckWaitsForALoadingReplica(t *testing.T) {
	redistest.NeedVersion(t, "7", "loading-process-events-interval-bytes")
	t.Parallel()
	// With a disk-based sync, every version lists a replica as online while it loads.
	server := redistest.Start(t, "--repl-diskless-sync", "no", "--rdbcompression", "no")
	primary := server.Client(t)
	const fill = `for key = 1, 10000 do redis.call('SET', key, ARGV[1]) end return 1`
	require.NoError(t, primary.Eval(ctx, fill, nil, make([]byte, 1024)).Err())

	// At 0.1 s per key, the load outlasts every wait. The replica serves commands between keys.
	args := append(server.ReplicaOf(),
		"--key-load-delay", "100000", "--loading-process-events-interval-bytes", "1024")
	replica := redistest.Start(t, args...).Client(t)
	require.Eventually(t, func() bool {
		return redistest.Info(replica, "loading") == "1" &&
			strings.Contains(redistest.Info(primary, "slave0"), "state=online,offset=0,lag=0")
	}, waitTimeout, pollInterval)
	_, _, err := watchdog.Acquire(ctx, primary, lockKey, "A", time.Hour)
	require.NoError(t, err)

	// Under writes, a replica reaches an earlier offset of the primary, but rarely the current one.
	var writer sync.WaitGroup
	t.Cleanup(writer.Wait)
	writer.Go(func() {
		for t.Context().Err() == nil {
			assert.NoError(t, primary.Incr(ctx, "orders").Err())
			time.Sleep(pollInterval)
		}
	})

	check := func() bool {
		noted, err := strconv.Atoi(redistest.Info(primary, "master_repl_offset"))
		assert.NoError(t, err)
		time.Sleep(2 * time.Second) // a replica reports its offset once a second
		_, rest, online := strings.Cut(redistest.Info(primary, "slave0"), "state=online,offset=")
		digits, _, _ := strings.Cut(rest, ",")
		offset, err := strconv.Atoi(digits)
		return online && assert.NoError(t, err) && offset >= noted
	}
	require.False(t, check(), "the check fails while the replica is loading")
	require.NoError(t, replica.ConfigSet(ctx, "key-load-delay", "0").Err())
	require.Eventually(t, check, waitTimeout, pollInterval, "the check passes after the load")
	assert.Equal(t, "A", replica.Get(ctx, lockKey).Val(), "the replica has the lock")
}

// This follows "Planned failovers" in docs/redis-setup.md, with a replica that lacks the lock when
// the shutdown begins, up to the restart of the old primary.
func TestStoppingASentinelPrimaryKeepsTheLock(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	for _, ch := range []locks.Chapter{locks.Small04, locks.Production04} {
		t.Run(ch.Name(), func(t *testing.T) {
			t.Parallel()
			group := redistest.StartGroup(t)
			oldPrimary, newPrimary := group.Primary.Client(t), group.Replica.Client(t)
			opts := locks.Options{RequestTimeout: 5 * time.Second} // for a busy machine

			// Fill the socket buffers, or they would deliver the lock even after a crash.
			group.Replica.Hang()
			require.NoError(t, oldPrimary.Set(ctx, "filler", make([]byte, 32<<20), 0).Err())
			held, err := ch.New(opts, group.Client(t)).TryLock(ctx, "order:1", ttl)
			require.NoError(t, err)

			group.Primary.Terminate()
			require.Eventually(t, func() bool {
				return redistest.Info(oldPrimary, "shutdown_in_milliseconds") != ""
			}, waitTimeout, pollInterval, "the primary waits for its replica")
			group.Replica.Resume()
			select {
			case <-group.Primary.Exited():
			case <-time.After(waitTimeout):
				require.FailNow(t, "the primary is still running")
			}
			group.FailOver()

			expiry := newPrimary.PExpireTime(ctx, lockKey).Val()
			require.Positive(t, expiry, "the new primary has the lock")
			require.Eventually(t, func() bool {
				return newPrimary.PExpireTime(ctx, lockKey).Val() > expiry
			}, waitTimeout, pollInterval, "the holder renews on the new primary")
			_, err = ch.New(opts, group.Client(t)).TryLock(ctx, "order:1", ttl)
			assert.ErrorIs(t, err, ch.ErrNotAcquired)

			assertOldPrimaryRestartsAsAReplica(t, group)
			assert.NoError(t, held.Unlock(ctx))
		})
	}
}

// assertOldPrimaryRestartsAsAReplica pauses the Sentinels, so that they cannot demote the server.
// Its client stands for one that an outdated Sentinel has sent there.
func assertOldPrimaryRestartsAsAReplica(t *testing.T, group *redistest.Group) {
	for _, sentinel := range group.Sentinels {
		sentinel.Hang()
		defer sentinel.Resume()
	}
	group.Primary.RestartWith(group.Replica.ReplicaOf()...)

	_, err := watchdog.TryLock(ctx, group.Primary.Client(t), "order:1", ttl)
	require.Error(t, err, "a second client has acquired the lock")
	assert.Regexp(t, "READONLY|LOADING", err) // LOADING while it synchronizes
}
