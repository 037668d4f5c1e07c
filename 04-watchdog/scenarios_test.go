// These scenarios run in virtual time against every chapter's lock. To see their timelines:
//
//	go test -v ./04-watchdog

package watchdog_test

import (
	"testing"

	"example.com/redislock/internal/harness/story"
)

func TestMain(m *testing.M) { story.Main(m) }

// Redis cannot tell a slow holder from a crashed one: the key expires in both cases.
func TestWorkOutlivesTTL(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter:  "04",
		Featured: true,
		Summary:  "A's work takes 45 s, but its key expires after 30 s and B acquires the lock.",
		Steps: func(s *story.Stage) {
			a, b, c := s.Actor("A"), s.Actor("B"), s.Actor("C")

			a.At(0).TryLock()
			b.At(20).TryLock() // Busy with either lock.
			b.At(31).TryLock() // Succeeds with lock 03, although A is still working.
			a.At(45).Unlock()
			c.At(46).TryLock()
		},
		Expect: story.Expect{
			"lock 01": story.TwoHolders,
			"lock 02": story.TwoHolders,
			"lock 03": story.TwoHolders,
			"lock 04": story.Safe("the watchdog renews the lease every 10 s until A releases it"),
		},
	})
}

// A holder that cannot reach Redis cannot renew. It must detect the loss by its own clock, before
// another client can acquire the lock.
func TestHolderPartitioned(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter: "04",
		Summary: "A is partitioned from Redis and keeps working after its key has expired.",
		Steps: func(s *story.Stage) {
			a, b := s.Actor("A"), s.Actor("B")

			a.At(0).TryLock()
			a.At(12).Partition()
			b.At(20).TryLock() // Busy: the key has not expired yet.
			b.At(42).TryLock() // Succeeds. With lock 03, A is still working.
			a.At(47).Heal()
			a.At(50).Unlock()
		},
		Expect: story.Expect{
			"lock 01": story.TwoHolders,
			"lock 02": story.TwoHolders,
			"lock 03": story.TwoHolders,
			"lock 04": story.Safe("A's context is cancelled before the key can expire"),
		},
	})
}
