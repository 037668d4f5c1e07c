package quorum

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

// A node that stops replying under steady traffic is silent from its first unanswered acquire.
func TestNodeSilenceStartsAfterTheLastTimelyReply(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(nil)
		n.recordAcquire()
		n.recordReply(time.Millisecond)
		time.Sleep(time.Second)
		assert.Zero(t, n.silence(), "the node owes no reply")

		for range 2 {
			n.recordAcquire()
			time.Sleep(time.Second)
		}
		assert.Equal(t, 2*time.Second, n.silence())
	})
}

// One late reply may come from opening a connection.
func TestNodeIsSilentAfterTwoLateReplies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(nil)
		isSilentAfter := func(latency time.Duration) bool {
			n.recordAcquire()
			time.Sleep(latency)
			n.recordReply(latency)
			return n.silence() > 0
		}
		assert.False(t, isSilentAfter(maxSplitTimeout))
		assert.True(t, isSilentAfter(maxSplitTimeout))
		assert.False(t, isSilentAfter(maxSplitTimeout-time.Millisecond))
		assert.False(t, isSilentAfter(maxSplitTimeout))
	})
}
