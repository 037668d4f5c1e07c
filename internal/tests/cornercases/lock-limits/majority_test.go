package limits_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// After the acquire, some nodes lose the key and others hang. The rest vote at every renewal.
func TestRenewalIsRefusedOnlyIfNoQuorumIsPossible(t *testing.T) {
	const atOnce, atDeadline, never = 10 * time.Second, 29 * time.Second, time.Minute
	for _, tt := range []struct {
		nodes, refuse, hang int
		cancelled           time.Duration
	}{
		{nodes: 3, refuse: 1, hang: 0, cancelled: never},
		{nodes: 3, refuse: 1, hang: 1, cancelled: atDeadline},
		{nodes: 3, refuse: 2, hang: 0, cancelled: atOnce},
		{nodes: 3, refuse: 2, hang: 1, cancelled: atOnce},
		{nodes: 4, refuse: 1, hang: 1, cancelled: atDeadline},
		{nodes: 4, refuse: 2, hang: 1, cancelled: atOnce},
		{nodes: 5, refuse: 1, hang: 1, cancelled: never},
		{nodes: 5, refuse: 1, hang: 2, cancelled: atDeadline},
		{nodes: 5, refuse: 2, hang: 1, cancelled: atDeadline},
		{nodes: 5, refuse: 2, hang: 2, cancelled: atDeadline},
		{nodes: 5, refuse: 3, hang: 1, cancelled: atOnce},
	} {
		t.Run(fmt.Sprintf("of %d, %d refuse, %d hang", tt.nodes, tt.refuse, tt.hang), func(t *testing.T) {
			forEach(t, chapters(6, 7), func(f *fixture) {
				f.growTo(tt.nodes)
				err := f.Do(f.timeout(never), name, ttl, func(ctx context.Context) error {
					for _, node := range f.Nodes()[:tt.refuse] {
						node.Delete(key)
					}
					for _, node := range f.Nodes()[tt.nodes-tt.hang:] {
						node.Hang()
					}
					<-ctx.Done()
					assert.Equal(f, tt.cancelled, f.elapsed())
					return nil
				})
				assert.Equal(f, tt.cancelled == never, err == nil, "Do returned %v", err)
			})
		})
	}
}

// An error would end the wait, although the vote is only split.
func TestOneVoteBesideADeadNodeIsABusyLock(t *testing.T) {
	forEach(t, chapters(6, 7), func(f *fixture) {
		_, rdbs := f.connect("B")
		require.NoError(f, rdbs[0].Set(ctx, key, "B", ttl).Err())
		f.Nodes()[2].Crash()
		_, err := f.TryLock(ctx, name, ttl)
		assert.ErrorIs(f, err, f.chapter.ErrNotAcquired)
	})
}

// N2 stays down. A renews its key on N1 until its deadline, and B needs that node.
func TestLongOutageLosesABareMajority(t *testing.T) {
	forEach(t, chapters(6, 7), func(f *fixture) {
		err := f.doWithoutN3(func(workCtx context.Context) error {
			f.Nodes()[1].Crash()
			f.AdvanceTo(28 * time.Second)
			assert.NoError(f, workCtx.Err())
			assert.Greater(f, f.Nodes()[0].TTL(key), 25*time.Second)
			_, err := f.rival().TryLock(ctx, name, ttl)
			assert.ErrorIs(f, err, f.chapter.ErrNotAcquired)
			<-workCtx.Done()
			assert.Equal(f, 29*time.Second, f.elapsed())
			return nil
		})
		assert.ErrorIs(f, err, f.chapter.ErrLockLost)
		assert.NoError(f, f.rival().Do(f.timeout(time.Second), name, ttl, nothing))
	})
}

func TestBareMajorityFailsAReleaseBesideADeadNode(t *testing.T) {
	forEach(t, chapters(6, 7), func(f *fixture) {
		err := f.doWithoutN3(func(context.Context) error {
			f.Nodes()[1].Crash()
			assert.Equal(f, 2, f.keys())
			return nil
		})
		assert.ErrorIs(f, err, f.chapter.ErrLockLost)
	})
}

// B acquires on N2 and N3. N3 then hangs, and for all that A knows, it may have A's key.
func TestSilentNodeHidesALossUntilTheDeadline(t *testing.T) {
	forEach(t, chapters(6, 7), func(f *fixture) {
		rivalEntered := false
		err := f.doWithoutN3(func(workCtx context.Context) error {
			f.Nodes()[1].RestartEmpty()
			return f.rival().Do(ctx, name, ttl, func(rivalCtx context.Context) error {
				rivalEntered = true
				f.Nodes()[2].Hang()
				<-workCtx.Done()
				assert.Equal(f, 29*time.Second, f.elapsed())
				assert.NoError(f, rivalCtx.Err(), "B is still in the critical section")
				return nil
			})
		})
		assert.True(f, rivalEntered, "B acquires while A is in the critical section")
		assert.ErrorIs(f, err, f.chapter.ErrLockLost)
	})
}

// doWithoutN3 runs work with a bare majority, because N3 is down during the acquire.
func (f *fixture) doWithoutN3(work func(context.Context) error) error {
	n3 := f.Nodes()[2]
	n3.Crash()
	return f.Do(f.timeout(time.Minute), name, ttl, func(ctx context.Context) error {
		n3.Restart()
		return work(ctx)
	})
}
