// These scenarios run in virtual time against every chapter's lock. To see their timelines:
//
//	go test -v ./01-naive-setnx

package naivesetnx_test

import (
	"testing"

	"example.com/redislock/internal/harness/story"
)

func TestMain(m *testing.M) { story.Main(m) }

// Three servers sell the last item. Each reads the stock and, three seconds later, writes it back
// minus one. A sync.Mutex cannot protect this read-modify-write across processes.
func TestLocalMutexOversells(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter:  "01",
		Featured: true,
		Summary:  "Each server locks its own in-process mutex, so all three sell the last item.",
		Steps: func(s *story.Stage) {
			s.Key = "item:7"
			stock := s.AddResource("stock", 1)
			servers := s.Actors("S1", "S2", "S3")

			for i, server := range servers {
				server.At(float64(i)).TryLock()
				server.ReadIfHolding(stock)
			}
			for i, server := range servers {
				server.At(float64(3 + i)).DecrementIfHolding(stock)
				server.Unlock()
			}
		},
		Expect: story.Expect{
			"lock 00": story.TwoHolders, // the in-process mutex
			"lock 01": story.Safe("the servers share one key, and only one SETNX succeeds"),
		},
	})
}

// A key in Redis outlives the process that set it. Without a TTL, a crash would block every other
// client forever.
func TestHolderCrashes(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter: "01",
		Summary: "A crashes while holding the lock, and later so does B. Neither releases it.",
		Steps: func(s *story.Stage) {
			s.Key = "item:7"
			a, b, c := s.Actor("A"), s.Actor("B"), s.Actor("C")

			a.At(0).TryLock()
			a.At(5).Crash()
			b.At(20).TryLock() // Busy: Redis does not know that A has crashed.
			b.At(31).TryLock() // A's key has expired.
			b.At(45).Crash()
			c.At(72).TryLock() // Late enough even if a watchdog renewed B's key at 41 s.
		},
		Expect: story.Expect{
			"lock 01": story.Safe("a crashed holder's key expires after its TTL"),
		},
	})
}
