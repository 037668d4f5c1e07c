// Package around_test reproduces eight ways to misuse a correct lock. Run go test in this directory
// to see the timelines.
//
// Each test runs a buggy request handler on two servers, and then the fixed one. A starts at 0 s
// and B at 1.5 s. A commit takes three seconds, and every other step one.
package around_test

import (
	"testing"

	"example.com/redislock/internal/harness/story"
)

func TestMain(m *testing.M) { story.Main(m) }

// Deferred calls run in reverse order.
// Covers U1 in docs/faults.md.
func TestUnlockBeforeCommit(t *testing.T) {
	story.Compare(t, story.Comparison{
		Dir:      dir,
		Featured: true,
		Summary:  "A unlocks before it commits, so B still sees the last item and sells it again.",
		Check:    checkExactlyOnce,
		Wrong:    onTwoServers("unlock, then commit", unlockBeforeCommit),
		Right:    onTwoServers("commit, then unlock", commitBeforeUnlock),
	})
}

func unlockBeforeCommit(s *server) {
	s.Lock("item:7")
	s.Begin()
	defer s.Commit()
	defer s.Unlock()
	s.Read()
	s.Write()
}

func commitBeforeUnlock(s *server) {
	s.Lock("item:7")
	defer s.Unlock()
	s.Begin()
	s.Read()
	s.Write()
	s.Commit()
}
