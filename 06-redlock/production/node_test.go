package redlock

import (
	"testing"
	"testing/synctest"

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
