package limits_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// N1 returns with the key whose release it missed, so until that key expires, each new job has only
// N2 and N3. Such a job must end before N2 restarts, as "Redlock nodes" in docs/redis-setup.md says.
func TestRollingRestartNeedsAWaitOfATTLPlusAJob(t *testing.T) {
	const s = time.Second
	for _, tt := range []struct{ job, down, tooShort time.Duration }{
		{job: 2 * s, down: 5 * s, tooShort: 5 * s},   // longer than a job
		{job: 12 * s, down: 3 * s, tooShort: 33 * s}, // longer than the TTL too
		{job: 45 * s, down: 9 * s, tooShort: 33 * s}, // longer than the TTL, but not than a job
	} {
		t.Run(fmt.Sprintf("jobs of %v, wait the TTL plus a job", tt.job), func(t *testing.T) {
			forEach(t, chapters(6, 7), func(f *fixture) {
				assert.NoError(f, f.workThroughRestarts(tt.job, tt.down, ttl+tt.job))
			})
		})
		t.Run(fmt.Sprintf("jobs of %v, wait only %v", tt.job, tt.tooShort), func(t *testing.T) {
			forEach(t, chapters(6, 7), func(f *fixture) {
				err := f.workThroughRestarts(tt.job, tt.down, tt.tooShort)
				assert.ErrorIs(f, err, f.chapter.ErrLockLost)
			})
		})
	}
}

// workThroughRestarts runs one job after another under the same lock, until one fails. Meanwhile it
// restarts each node with its data, and waits once it is back. N1 is down when the first job ends.
func (f *fixture) workThroughRestarts(job, down, wait time.Duration) error {
	var restarts sync.WaitGroup
	defer restarts.Wait()
	var restarted atomic.Bool
	restarts.Go(func() {
		defer restarted.Store(true)
		time.Sleep(job - 500*ms)
		for _, node := range f.Nodes() {
			node.Crash()
			time.Sleep(down)
			node.Restart()
			time.Sleep(wait)
		}
	})

	for !restarted.Load() {
		lease, err := f.TryLock(ctx, name, ttl)
		if err != nil {
			return err
		}
		time.Sleep(job)
		if err := lease.Unlock(ctx); err != nil {
			return err
		}
	}
	return nil
}
