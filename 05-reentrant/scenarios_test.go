// These scenarios run in virtual time against every chapter's lock. To see their timelines:
//
//	go test -v ./05-reentrant

package reentrant_test

import (
	"testing"

	"example.com/redislock/internal/harness/story"
)

func TestMain(m *testing.M) { story.Main(m) }

// placeOrder locks an order and calls reserveStock, which locks the same order because it has other
// callers too.
func TestNestedLock(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter:  "05",
		Featured: true,
		Summary:  "A holds the lock and calls a function that needs it too, so A blocks itself.",
		Steps: func(s *story.Stage) {
			a, b, c := s.Actor("A"), s.Actor("B"), s.Actor("C")

			a.At(0).TryLock()   // placeOrder acquires the lock.
			b.At(1).TryLock()   // Busy.
			a.At(2).TryLock()   // reserveStock tries too. Lock 04 reports busy.
			a.At(3).Unlock()    // reserveStock returns.
			b.At(3.5).TryLock() // Must be busy: placeOrder is still running.
			a.At(4).Unlock()    // placeOrder returns.
			c.At(5).TryLock()
		},
		Expect: story.Expect{
			"lock 01": story.SelfBlocked,
			"lock 05": story.Safe("the owner can reenter; only its last release deletes the key"),
			"lock 06": story.SelfBlocked, // Locks 06 and 07 build on lock 04.
		},
	})
}
