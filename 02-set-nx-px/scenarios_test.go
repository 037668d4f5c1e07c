// These scenarios run in virtual time against every chapter's lock. To see their timelines:
//
//	go test -v ./02-set-nx-px

package setnxpx_test

import (
	"testing"

	"example.com/redislock/internal/harness/story"
)

func TestMain(m *testing.M) { story.Main(m) }

// Lock 01 acquires with two commands: SETNX creates the key and PEXPIRE sets its TTL. The client
// can crash between them.
func TestCrashBeforeExpire(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter:  "02",
		Featured: true,
		Summary:  "A crashes between SETNX and PEXPIRE. Its key has no TTL and never expires.",
		Steps: func(s *story.Stage) {
			a, b, c := s.Actor("A"), s.Actor("B"), s.Actor("C")

			a.At(0).CrashAfter(story.Acquire)
			a.TryLock()
			b.At(10).TryLock() // Busy with either lock.
			c.At(31).TryLock() // Lock 02's key has expired. Lock 01's never will.
		},
		Expect: story.Expect{
			"lock 01": story.Stuck,
			"lock 02": story.Safe("SET NX PX creates the key and its TTL atomically"),
		},
	})
}

// Lock 01's key does not identify its holder, so Unlock deletes it unconditionally.
func TestStaleHolderUnlocks(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter: "02",
		Summary: "A pauses before releasing. Its key expires, and A then deletes B's key.",
		Steps: func(s *story.Stage) {
			a, b, c := s.Actor("A"), s.Actor("B"), s.Actor("C")

			a.At(0).TryLock()
			a.At(29.5).PauseBefore(story.Any)
			a.Unlock()
			b.At(30.5).TryLock() // A's key has expired, so B acquires the lock.
			a.At(31).Resume()    // Lock 01 deletes B's key,
			c.At(32).TryLock()   // and C joins B in the critical section.
			b.At(40).Unlock()
		},
		Expect: story.Expect{
			"lock 01": story.DeletedOthers,
			"lock 02": story.Safe("A finds B's token in the key and does not delete it"),
		},
	})
}
