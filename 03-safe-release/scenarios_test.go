// These scenarios run in virtual time against every chapter's lock. To see their timelines:
//
//	go test -v ./03-safe-release

package saferelease_test

import (
	"testing"

	"example.com/redislock/internal/harness/story"
)

func TestMain(m *testing.M) { story.Main(m) }

// Lock 02 releases with two commands: GET to check the token, then DEL. That is a check-then-act
// race: during a GC pause between them, the key can expire and another client can acquire it.
func TestGetThenDelInterleaved(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter:  "03",
		Featured: true,
		Summary:  "A checks its token, pauses, then deletes the key, which by now is B's.",
		Steps: func(s *story.Stage) {
			a, b, c := s.Actor("A"), s.Actor("B"), s.Actor("C")

			a.At(0).TryLock()
			a.At(29.5).PauseBefore(story.Release)
			a.Unlock()           // Lock 02 pauses after its GET, lock 03 before its script.
			s.At(30)             // A's key expires.
			b.At(30.5).TryLock() // B acquires the lock.
			a.At(31).Resume()    // Lock 02 deletes B's key,
			c.At(32).TryLock()   // and C joins B in the critical section.
			b.At(40).Unlock()
		},
		Expect: story.Expect{
			"lock 01": story.DeletedOthers,
			"lock 02": story.DeletedOthers,
			"lock 03": story.Safe("the script compares and deletes atomically, so B's key stays"),
		},
	})
}

// When a reply is lost, the client resends a command that Redis has already executed. Acquiring
// must therefore be idempotent.
func TestReplyLostOnAcquire(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter: "03",
		Summary: "The reply to A's SET is lost. A resends it and is blocked by its own key.",
		Steps: func(s *story.Stage) {
			a, b := s.Actor("A"), s.Actor("B")

			a.At(0).LoseReply(story.Acquire, 1)
			a.TryLock()       // Lock 02 sets the key but reports that the lock is busy.
			b.At(1).TryLock() // Busy with either lock.
			a.At(5).Unlock()
			b.At(6).TryLock()
		},
		Expect: story.Expect{
			"lock 01": story.Stuck,
			"lock 02": story.Stuck,
			"lock 03": story.Safe("acquire is idempotent; the resend finds A's token and succeeds"),
		},
	})
}

// go-redis resends a DEL without repeating the GET that checked the token.
func TestReplyLostOnRelease(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter: "03",
		Summary: "The reply to A's DEL is lost. A resends it and deletes B's key.",
		Steps: func(s *story.Stage) {
			a, b := s.Actor("A"), s.Actor("B")

			a.At(0).TryLock()
			a.At(10).LoseReply(story.Release, 1)
			a.PauseAfter(story.Release)
			a.Unlock()            // The key is deleted, but A does not know that.
			b.At(10.05).TryLock() // B acquires the lock.
			a.At(10.1).Resume()   // A resends the release.
			b.At(20).Unlock()
			a.At(25).TryLock()
		},
		Expect: story.Expect{
			"lock 01": story.DeletedOthers,
			"lock 02": story.DeletedOthers,
			"lock 03": story.Safe("the resend finds B's token and deletes nothing"),
		},
	})
}

// A command that timed out can still execute later. A token must therefore identify one
// acquisition, not one client.
func TestOldUnlockArrives(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter: "03",
		Summary: "A's DEL is delayed in the network and deletes the next lock that A acquires.",
		Steps: func(s *story.Stage) {
			a, b := s.Actor("A"), s.Actor("B")

			a.At(0).TryLock()
			release := a.At(5).DeliverLate(story.Release)
			a.Unlock()         // Times out. A resend or the TTL removes the key.
			a.At(31).TryLock() // A acquires the lock again, with a new token.
			s.At(32)
			release.Deliver()  // Lock 02 deletes A's new key,
			b.At(33).TryLock() // and B joins A in the critical section.
		},
		Expect: story.Expect{
			"lock 01": story.TwoHolders,
			"lock 02": story.TwoHolders,
			"lock 03": story.Safe("the delayed release carries the old token and deletes nothing"),
		},
	})
}
