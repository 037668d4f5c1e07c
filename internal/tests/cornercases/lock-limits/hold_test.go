package limits_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
)

// A renewal is due after a third of the TTL, and a failed one is retried after a thirtieth.
func TestRenewalSchedule(t *testing.T) {
	forEach(t, chapters(4, 7), func(f *fixture) {
		var renewals []time.Duration
		f.onSend(resp.Extends, func() { renewals = append(renewals, f.Now().Round(ms)) })
		lock, err := f.TryLock(ctx, name, 1500*ms)
		require.NoError(f, err)
		for _, node := range f.Nodes() {
			node.FailCommands("ERR out of order")
			time.AfterFunc(510*ms, node.Recover) // after one failed renewal
		}
		f.AdvanceTo(1150 * ms)
		assert.Equal(f, []time.Duration{500 * ms, 550 * ms, 1050 * ms}, renewals)
		assert.Equal(f, 1400*ms, f.Nodes()[0].TTL(key).Round(ms), "100 ms after a renewal")
		require.NoError(f, lock.Unlock(ctx))
	})
}

func TestHungWorkKeepsTheLock(t *testing.T) {
	forEach(t, chapters(4, 7), func(f *fixture) {
		err := f.Do(f.timeout(time.Minute), name, ttl, func(context.Context) error {
			time.Sleep(10 * time.Minute) // It ignores its context.
			_, err := f.rival().TryLock(ctx, name, ttl)
			assert.ErrorIs(f, err, f.chapter.ErrNotAcquired)
			return nil
		})
		assert.NoError(f, err)
	})
}

// A starts a job of one minute in another process. It then crashes before its first renewal, so its
// key expires as early as it can.
func TestJobSurvivesItsHoldersCrash(t *testing.T) {
	for _, tt := range []struct {
		ttl         time.Duration
		wantOverlap bool
	}{
		{ttl: 30 * time.Second, wantOverlap: true},
		{ttl: 61 * time.Second, wantOverlap: false},
	} {
		t.Run(fmt.Sprintf("TTL %v", tt.ttl), func(t *testing.T) {
			forEach(t, chapters(3, 7), func(f *fixture) {
				_, err := f.TryLock(ctx, name, tt.ttl)
				require.NoError(f, err)
				var jobRunning atomic.Bool
				jobRunning.Store(true)
				time.AfterFunc(time.Minute, func() { jobRunning.Store(false) })
				f.AdvanceTo(5 * time.Second)
				f.a.Crash()

				err = f.rival().Do(ctx, name, tt.ttl, func(context.Context) error {
					assert.Equal(f, tt.wantOverlap, jobRunning.Load(), "at %v", f.elapsed())
					return nil
				})
				assert.NoError(f, err)
			})
		})
	}
}

func TestLostKeyIsNoticedAtTheNextRenewal(t *testing.T) {
	forEach(t, chapters(4, 7), func(f *fixture) {
		err := f.Do(ctx, name, ttl, func(workCtx context.Context) error {
			for _, node := range f.Nodes() {
				node.RestartEmpty()
			}
			assert.NoError(f, f.rival().Do(ctx, name, ttl, nothing), "B enters at once")
			assert.NoError(f, workCtx.Err())
			<-workCtx.Done()
			assert.Equal(f, ttl/3, f.elapsed())
			return workCtx.Err()
		})
		assert.ErrorIs(f, err, context.Canceled, "the work's error")
		assert.ErrorIs(f, err, f.chapter.ErrLockLost)
	})
}

func TestLossDoesNotSayWhyRenewalsFailed(t *testing.T) {
	forEach(t, chapters(4, 7), func(f *fixture) {
		err := f.Do(ctx, name, ttl, func(workCtx context.Context) error {
			for _, node := range f.Nodes() {
				node.FailCommands("MISCONF Redis is unable to persist to disk")
				defer node.Recover() // before the release, whose error would be reported
			}
			<-workCtx.Done()
			return context.Cause(workCtx)
		})
		require.ErrorIs(f, err, f.chapter.ErrLockLost)
		assert.NotContains(f, err.Error(), "MISCONF")
	})
}

// Whether the work sees the loss when it resumes depends on the Go scheduler, so it is not tested.
func TestPauseEndsInErrLost(t *testing.T) {
	forEach(t, chapters(3, 7), func(f *fixture) {
		err := f.Do(ctx, name, ttl, func(context.Context) error {
			time.Sleep(9 * time.Second) // until just before the first renewal
			f.a.Freeze()
			time.Sleep(22 * time.Second)
			f.a.Thaw()
			return nil
		})
		assert.ErrorIs(f, err, f.chapter.ErrLockLost)
	})
}

// While A's machine sleeps, its monotonic clock stops. To A, that looks like a jump of Redis's.
func TestSleepIsNoticedLate(t *testing.T) {
	overlaps := func(silentRenewals int, want time.Duration) func(*fixture) {
		return func(f *fixture) {
			f.silence(resp.Extends, silentRenewals)
			err := f.Do(ctx, name, ttl, func(workCtx context.Context) error {
				for _, node := range f.Nodes() {
					node.JumpClock(time.Hour)
				}
				f.lockAsRival()
				<-workCtx.Done()
				assert.Equal(f, want, f.elapsed())
				return nil
			})
			assert.ErrorIs(f, err, f.chapter.ErrLockLost)
		}
	}
	t.Run("Redis replies", func(t *testing.T) { forEach(t, chapters(4, 7), overlaps(0, ttl/3)) })
	t.Run("no reply", func(t *testing.T) {
		forEach(t, chapters(4, 7), overlaps(100, 29*time.Second))
	})
}

// A renewal is sent after a third of the TTL, and each silent connection then costs 5 s.
func TestSilentRenewalUsesUpTheLease(t *testing.T) {
	for _, tt := range []struct {
		ttl      time.Duration
		silent   int
		wantLost bool
	}{
		{ttl: 7 * time.Second, silent: 1, wantLost: true},
		{ttl: 8 * time.Second, silent: 1, wantLost: false},
		{ttl: 30 * time.Second, silent: 3, wantLost: false},
		{ttl: 30 * time.Second, silent: 4, wantLost: true},
	} {
		t.Run(fmt.Sprintf("TTL %v, %d silent", tt.ttl, tt.silent), func(t *testing.T) {
			forEach(t, chapters(4, 5), func(f *fixture) {
				f.silence(resp.Extends, tt.silent)
				err := f.Do(ctx, name, tt.ttl, workForAMinute)
				assert.Equal(f, tt.wantLost, err != nil, "%v", err)
			})
		})
	}
}

// workForAMinute stops early if it is cancelled.
func workForAMinute(ctx context.Context) error {
	select {
	case <-ctx.Done():
	case <-time.After(time.Minute):
	}
	return nil
}

// The reply comes after 4.5 s. The first renewal is due 2 s later, but the lease lasts only 6 s.
func TestSlowAcquireLosesTheLockBeforeItsFirstRenewal(t *testing.T) {
	forEach(t, chapters(4, 5), func(f *fixture) {
		f.Nodes()[0].Hang()
		time.AfterFunc(4500*time.Millisecond, f.Nodes()[0].Resume)
		assert.ErrorIs(f, f.Do(ctx, name, 6*time.Second, workForAMinute), f.chapter.ErrLockLost)
	})
}

// blockPool occupies each of rdb's connections with a BLPOP that gets no reply.
func (f *fixture) blockPool(rdb redis.UniversalClient) {
	f.silence(resp.Named("BLPOP"), poolSize)
	for range poolSize {
		go rdb.BLPop(ctx, 0, "jobs")
	}
	time.Sleep(time.Millisecond)
}

func TestFullPoolStarvesTheLock(t *testing.T) {
	t.Run("shared client", func(t *testing.T) {
		forEach(t, chapters(4, 7), func(f *fixture) {
			err := f.Do(ctx, name, ttl, func(ctx context.Context) error {
				for _, rdb := range f.rdbs {
					f.blockPool(rdb)
				}
				assert.NoError(f, workForAMinute(ctx))
				assert.ErrorIs(f, context.Cause(ctx), f.chapter.ErrLockLost)
				return nil
			})
			assert.ErrorIs(f, err, f.chapter.ErrLockLost)
		}, smallPool)
	})
	t.Run("acquire", func(t *testing.T) {
		forEach(t, chapters(3, 7), func(f *fixture) {
			for _, rdb := range f.rdbs {
				f.blockPool(rdb)
			}
			assert.Error(f, f.Do(ctx, name, ttl, f.mustNotRun))
		}, smallPool)
	})
	t.Run("own client", func(t *testing.T) {
		forEach(t, chapters(4, 5), func(f *fixture) {
			f.blockPool(f.a.Connect(f.Nodes()[0], smallPool))
			assert.NoError(f, f.Do(ctx, name, ttl, workForAMinute))
		}, smallPool)
	})
	t.Run("MaxActiveConns", func(t *testing.T) {
		forEach(t, chapters(3, 5), func(f *fixture) {
			f.blockPool(f.rdbs[0])
			assert.ErrorIs(f, f.Do(ctx, name, ttl, f.mustNotRun), redis.ErrPoolExhausted)
		}, func(o *redis.Options) { o.MaxActiveConns = poolSize })
	})
}

// A's acquire to N1 is delayed, and A succeeds by a resend or with the other nodes. A's key is
// lost, B holds the lock and releases it, and the delayed acquire then recreates A's key on N1.
func TestDelayedAcquireHidesALoss(t *testing.T) {
	forEach(t, chapters(3, 7), func(f *fixture) {
		delayed := f.a.DeliverLate(resp.Acquires)
		err := f.Do(ctx, name, ttl, func(context.Context) error {
			f.Nodes()[len(f.Nodes())-1].Delete(key)
			require.NoError(f, f.rival().Do(ctx, name, ttl, nothing))
			delayed.Deliver()
			return nil
		})
		assert.NoError(f, err, "although B was in the critical section too")
	})
}

// The replica is promoted without A's key. A's node stays a primary, and renews it as before.
func TestSplitBrainGoesUnnoticed(t *testing.T) {
	forEach(t, chapters(3, 5), func(f *fixture) {
		err := f.Do(ctx, name, ttl, func(workCtx context.Context) error {
			b := f.chapter.New(locks.Options{}, f.AddClient("B", f.AddNode("promoted")).Redis())
			assert.NoError(f, b.Do(ctx, name, ttl, nothing))
			time.Sleep(ttl / 2)
			return workCtx.Err()
		})
		assert.NoError(f, err)
	})
}
