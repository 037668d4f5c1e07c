package limits_test

import (
	"context"
	"io"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

func TestMinimumTTLIs10ms(t *testing.T) {
	forEach(t, chapters(1, 7), func(f *fixture) {
		assert.ErrorContains(f, f.Do(ctx, name, 10*ms-1, nothing), "the minimum is 10ms")
		_, err := f.TryLock(ctx, name, 10*ms)
		require.NoError(f, err)
		assert.Equal(f, 10*ms, f.Nodes()[0].TTL(key).Round(ms))
	})
}

// The jitter cannot be seeded, so the test samples each wait 1,000 times. The samples must span 96%
// of their range, which those of a correct lock fail to do about once in 10^16.
func TestBackoffIsExponentialWithJitter(t *testing.T) {
	delays := []time.Duration{
		10 * ms, 20 * ms, 40 * ms, 80 * ms, 160 * ms, 320 * ms, 500 * ms, 500 * ms,
	}
	forEach(t, chapters(1, 7), func(f *fixture) {
		var attempts []time.Duration
		f.onSend(resp.Acquires, func() { attempts = append(attempts, f.Now()) })
		for _, rdb := range f.rdbs {
			rdb.AddHook(sim.HookFunc(replyBusy))
		}
		waits := make([][]time.Duration, len(delays))
		for range 1000 {
			attempts = nil
			err := f.Do(f.timeout(2*time.Second), name, ttl, f.mustNotRun)
			require.ErrorIs(f, err, f.chapter.ErrNotAcquired)
			require.Greater(f, len(attempts), len(delays), "the delays are too long: %v", attempts)
			for i := range delays {
				waits[i] = append(waits[i], attempts[i+1]-attempts[i])
			}
		}
		for i, delay := range delays {
			shortest, longest := slices.Min(waits[i]), slices.Max(waits[i])
			assert.GreaterOrEqual(f, shortest, delay/2, "wait %d", i+1)
			assert.LessOrEqual(f, longest, delay, "wait %d", i+1)
			assert.Greater(f, longest-shortest, delay/2*96/100, "the jitter of wait %d", i+1)
		}
	})
}

// replyBusy replies in place of a node, which is much faster than running a script.
func replyBusy(_ context.Context, cmd redis.Cmder, _ redis.ProcessHook) error {
	if cmd.Name() == "set" { // chapter 02
		return redis.Nil
	}
	cmd.(*redis.Cmd).SetVal(int64(0))
	return nil
}

func TestShutdownDuringAWaitIsBusyAndCancelled(t *testing.T) {
	forEach(t, chapters(1, 7), func(f *fixture) {
		f.lockAsRival()
		ctx, shutDown := context.WithCancel(ctx)
		time.AfterFunc(ms, shutDown) // before the first retry
		err := f.Do(ctx, name, ttl, f.mustNotRun)
		assert.ErrorIs(f, err, f.chapter.ErrNotAcquired)
		assert.ErrorIs(f, err, context.Canceled)
	})
}

// B holds the lock, and Redis goes down one second into A's wait of a minute.
func TestOutageEndsTheWait(t *testing.T) {
	forEach(t, chapters(3, 7), func(f *fixture) {
		f.lockAsRival()
		for _, node := range f.Nodes() {
			time.AfterFunc(time.Second, node.Crash)
		}
		err := f.Do(f.timeout(time.Minute), name, ttl, f.mustNotRun)
		assert.Error(f, err)
		assert.NotErrorIs(f, err, f.chapter.ErrNotAcquired)
		assert.Less(f, f.Now(), 4*time.Second)
	})
}

// The stall outlasts the TTL, but neither go-redis's ReadTimeout nor A's wait of a minute.
func TestLateReplyFailsTheAcquire(t *testing.T) {
	const ttl, stall = 2 * time.Second, 2500 * ms
	forEach(t, chapters(4, 5), func(f *fixture) {
		node := f.Nodes()[0]
		f.openConnections(1)
		node.Hang()
		time.AfterFunc(stall, node.Resume)

		err := f.Do(f.timeout(time.Minute), name, ttl, f.mustNotRun)
		require.EqualError(f, err, "the lease ran out before Redis replied")
		assert.Equal(f, stall, f.Now(), "the wait ends with the reply")
		assert.Equal(f, ttl, node.TTL(key), "the key stays")

		assert.NoError(f, f.Do(f.timeout(time.Minute), name, ttl, nothing), "a second call")
		assert.GreaterOrEqual(f, f.Now(), stall+ttl, "it has waited for that key to expire")
	})
}

// lockAsRival has B acquire the lock, and never release it.
func (f *fixture) lockAsRival() {
	_, err := f.rival().TryLock(ctx, name, ttl)
	require.NoError(f, err)
}

// Nobody is doing the work, but a caller that skips a busy lock cannot know that.
func TestCrashedHolderLeavesTheLockBusy(t *testing.T) {
	forEach(t, chapters(3, 7), func(f *fixture) {
		f.mustLock()
		f.a.Crash()
		b := f.rival()
		f.AdvanceTo(ttl - time.Second)
		_, err := b.TryLock(ctx, name, ttl)
		assert.ErrorIs(f, err, f.chapter.ErrNotAcquired)

		assert.NoError(f, b.Do(ctx, name, ttl, nothing), "a caller that waits does the work")
		assert.Equal(f, ttl, f.elapsed())
	})
}

func TestNewcomerOvertakesAWaiter(t *testing.T) {
	// A has waited for ten seconds, and sleeps for up to 500 ms between attempts.
	t.Run("once", func(t *testing.T) {
		forEach(t, chapters(3, 7), func(f *fixture) {
			b := f.rival()
			held, err := b.TryLock(ctx, name, ttl)
			require.NoError(f, err)
			waited := make(chan error, 1)
			go func() { waited <- f.Do(ctx, name, ttl, nothing) }()
			f.AdvanceTo(10 * time.Second)
			require.NoError(f, held.Unlock(ctx))

			held, err = b.TryLock(ctx, name, ttl)
			require.NoError(f, err, "B acquires the lock again, ahead of A")
			require.NoError(f, held.Unlock(ctx))
			assert.NoError(f, <-waited)
			assert.Less(f, f.Now(), 10*time.Second+501*time.Millisecond)
		})
	})
	// The lock is released every 50 ms, and a new call from B acquires it at once, while A sleeps.
	t.Run("until it times out", func(t *testing.T) {
		const work, wait = 50 * time.Millisecond, 5 * time.Second
		forEach(t, chapters(3, 7), func(f *fixture) {
			b := f.rival()
			held, err := b.TryLock(ctx, name, ttl)
			require.NoError(f, err)
			waitCtx := f.timeout(wait)
			waited := make(chan error, 1)
			go func() { waited <- f.Do(waitCtx, name, ttl, f.mustNotRun) }()

			for f.Now() < wait {
				require.Empty(f, waited, "A is still waiting")
				f.AdvanceTo(f.Now() + work)
				require.NoError(f, held.Unlock(ctx))
				held, err = b.TryLock(ctx, name, ttl)
				require.NoError(f, err, "a newcomer acquires at its first attempt")
			}
			err = <-waited
			assert.ErrorIs(f, err, f.chapter.ErrNotAcquired, "lock.go's ErrBusy")
			assert.ErrorIs(f, err, context.DeadlineExceeded)
			require.NoError(f, held.Unlock(ctx))
		})
	})
}

func TestHungRedisOverrunsTheAcquire(t *testing.T) {
	t.Run("deadline", func(t *testing.T) {
		forEach(t, chapters(3, 5), func(f *fixture) {
			f.openConnections(1)
			f.Nodes()[0].Hang()
			assert.Error(f, f.Do(f.timeout(time.Second), name, ttl, f.mustNotRun))
			assert.Equal(f, 5*time.Second, f.elapsed())

			f.Nodes()[0].Resume()
			assert.Equal(f, ttl, f.Nodes()[0].TTL(key), "the acquire is executed after all")
		})
	})
	t.Run("no deadline", func(t *testing.T) {
		forEach(t, chapters(3, 5), func(f *fixture) {
			f.openConnections(4) // A timeout on a new connection would end the call.
			f.Nodes()[0].Hang()
			assert.ErrorIs(f, f.Do(ctx, name, ttl, f.mustNotRun), os.ErrDeadlineExceeded)
			assert.Equal(f, 20*time.Second, f.elapsed())
		})
	})
	t.Run("callers queue for the pool", func(t *testing.T) {
		forEach(t, chapters(3, 5), func(f *fixture) {
			f.Nodes()[0].Hang()
			var callers sync.WaitGroup
			for range 10 * poolSize {
				callers.Go(func() { assert.Error(f, f.Do(ctx, name, ttl, f.mustNotRun)) })
			}
			callers.Wait()
			assert.Greater(f, f.elapsed(), 20*time.Second)
		}, smallPool)
	})
}

// Redis is healthy, and the deadline falls between the acquire and its reply.
func TestContextTimeoutEnabledCanLeaveTheKey(t *testing.T) {
	forEach(t, chapters(3, 5), func(f *fixture) {
		inFlight := f.a.DeliverLate(resp.Acquires)
		assert.Error(f, f.Do(f.timeout(time.Millisecond), name, ttl, f.mustNotRun))
		assert.Equal(f, time.Millisecond, f.Now())
		inFlight.Deliver()
		assert.Equal(f, ttl, f.Nodes()[0].TTL(key))
	}, contextTimeoutEnabled)
}

func TestPartitionProlongsTheAcquire(t *testing.T) {
	takes := func(deadline, want time.Duration) func(*fixture) {
		return func(f *fixture) {
			f.dropPackets()
			assert.Error(f, f.Do(f.timeout(deadline), name, ttl, f.mustNotRun))
			assert.Equal(f, want, f.elapsed())
		}
	}
	withFiveDials, withOneDial := 25*time.Second, 5*time.Second
	t.Run("defaults", func(t *testing.T) {
		forEach(t, chapters(3, 5), takes(time.Hour, withFiveDials))
	})
	t.Run("deadline", func(t *testing.T) {
		forEach(t, chapters(3, 5), takes(2*time.Second, 2*time.Second))
	})
	t.Run("DialerRetries", func(t *testing.T) {
		oneDial := func(o *redis.Options) { o.DialerRetries = 1 }
		forEach(t, chapters(3, 5), takes(time.Hour, withOneDial), oneDial)
	})
}

// Redis is unreachable for 24 s of the wait, but its last reply was "busy".
func TestWaitThatEndsInAPartitionIsBusy(t *testing.T) {
	forEach(t, chapters(3, 5), func(f *fixture) {
		f.lockAsRival()
		time.AfterFunc(time.Second, f.dropPackets)
		err := f.Do(f.timeout(25*time.Second), name, ttl, f.mustNotRun)
		assert.ErrorIs(f, err, f.chapter.ErrNotAcquired)
	})
}

// As over TLS, a simulated client notices a closed connection only by using it.
func TestFourDeadConnectionsFailACall(t *testing.T) {
	restart := func(f *fixture, idle int) {
		f.openConnections(idle)
		for _, node := range f.Nodes() {
			node.Restart()
		}
	}
	survives := func(idle int) func(*fixture) {
		return func(f *fixture) {
			restart(f, idle)
			assert.NoError(f, f.Do(ctx, name, ttl, nothing))
		}
	}
	t.Run("acquire", func(t *testing.T) {
		forEach(t, chapters(3, 7), func(f *fixture) {
			restart(f, 4)
			assert.ErrorContains(f, f.Do(ctx, name, ttl, f.mustNotRun), "EOF")
		})
	})
	t.Run("release", func(t *testing.T) {
		forEach(t, chapters(3, 7), func(f *fixture) {
			lock := f.mustLock()
			restart(f, 4)
			assert.ErrorContains(f, lock.Unlock(ctx), "EOF")
		})
	})
	t.Run("three", func(t *testing.T) { forEach(t, chapters(3, 7), survives(3)) })
	t.Run("MaxIdleConns", func(t *testing.T) {
		forEach(t, chapters(3, 7), survives(10), func(o *redis.Options) { o.MaxIdleConns = 3 })
	})
}

// openConnections leaves n idle connections in each of A's pools.
func (f *fixture) openConnections(n int) {
	for _, rdb := range f.rdbs {
		var conns []*redis.Conn
		for range n {
			conn := rdb.(*redis.Client).Conn()
			require.NoError(f, conn.Ping(ctx).Err())
			conns = append(conns, conn)
		}
		for _, conn := range conns {
			require.NoError(f, conn.Close())
		}
	}
}

// The Sentinel settings in docs/redis-setup.md turn off go-redis's retries.
func TestLockWithoutRetriesIsFragile(t *testing.T) {
	forEach(t, chapters(3, 5), func(f *fixture) {
		f.a.LoseRequest(resp.Acquires, 1)
		assert.ErrorIs(f, f.Do(ctx, name, ttl, f.mustNotRun), io.EOF)
		f.a.LoseRequest(resp.Releases, 1)
		assert.ErrorIs(f, f.Do(ctx, name, ttl, nothing), f.chapter.ErrLockLost)
	}, noRetries)
}

// Chapter 05's release is not a script, and bypasses the pipeline.
func TestAutoPipelineIgnoresDeadlines(t *testing.T) {
	pipelined := func(f *fixture) locks.Locker {
		rdb, err := f.rdbs[0].(*redis.Client).AutoPipeline()
		require.NoError(f, err)
		return f.chapter.New(locks.Options{}, rdb)
	}
	t.Run("acquire", func(t *testing.T) {
		forEach(t, chapters(3, 5), func(f *fixture) {
			f.dropPackets()
			assert.Error(f, pipelined(f).Do(f.timeout(2*time.Second), name, ttl, f.mustNotRun))
			assert.Greater(f, f.Now(), 50*time.Second)
		})
	})
	t.Run("release", func(t *testing.T) {
		forEach(t, chapters(3, 4), func(f *fixture) {
			err := pipelined(f).Do(ctx, name, ttl, func(context.Context) error {
				f.dropPackets()
				return nil
			})
			assert.ErrorIs(f, err, f.chapter.ErrLockLost)
			assert.Greater(f, f.Now(), 50*time.Second)
		})
	})
}
