package redlock

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestNodeForgetsFinishedReleases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(nil)
		done := make(chan struct{})
		n.trackRelease("a", done)
		assert.Len(t, n.pendingReleases("a"), 1)
		assert.Empty(t, n.pendingReleases("b"))

		close(done)
		synctest.Wait()
		assert.Empty(t, n.releases)
	})
}

func TestConfiguredNodeReadsForWholeRequestTimeout(t *testing.T) {
	for timeout, want := range map[time.Duration]time.Duration{0: time.Second, time.Hour: time.Hour} {
		rdb := Config{RequestTimeout: Duration(timeout)}.newClient("127.0.0.1:1", "")
		assert.Equal(t, want, rdb.Options().ReadTimeout)
		assert.NoError(t, rdb.Close())
	}
}
