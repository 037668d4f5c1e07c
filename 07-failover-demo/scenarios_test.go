// These scenarios run in virtual time against every chapter's lock. To see their timelines:
//
//	go test -v ./07-failover-demo

package failover_test

import (
	"testing"

	"example.com/redislock/internal/harness/story"
)

func TestMain(m *testing.M) { story.Main(m) }

// A GC pause or VM stall can come after the holder has checked its context and before it writes. No
// lock can stop that write; only the storage can reject it.
// Covers W8 in docs/faults.md.
func TestHolderFrozen(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter:  "07",
		Featured: true,
		Summary:  "A freezes just before a write. A minute later it overwrites B's update.",
		Steps: func(s *story.Stage) {
			s.Key = "item:7"
			stock := s.AddResource("stock", 100)
			a, b := s.Actor("A"), s.Actor("B")

			a.At(0).TryLock()
			a.At(5).ReadIfHolding(stock) // A reads 100.
			a.At(9).Freeze()
			a.DecrementIfHolding(stock) // Runs only when A thaws.
			b.At(20).TryLock()          // Busy.
			b.At(41).TryLock()          // A's key has expired.
			b.ReadIfHolding(stock)
			b.At(45).DecrementIfHolding(stock) // B writes 99.
			b.Unlock()
			a.At(69).Thaw() // A writes 99 too, so B's sale is lost.
			a.Unlock()
		},
		Expect: story.Expect{
			"lock 01": story.StaleWrite,
			"lock 07": story.Safe("the storage has seen fence 2, so it rejects fence 1"),
		},
	})
}
