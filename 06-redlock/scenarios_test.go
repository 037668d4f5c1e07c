// These scenarios run in virtual time against every chapter's lock. To see their timelines:
//
//	go test -v ./06-redlock

package redlock_test

import (
	"testing"
	"time"

	"example.com/redislock/internal/harness/story"
)

func TestMain(m *testing.M) { story.Main(m) }

// Replication is asynchronous: the primary replies before the replica has the key. A failover in
// between loses the lock.
// Covers F1 in docs/faults.md.
func TestFailover(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter:  "06",
		Featured: true,
		Summary:  "The primary fails before replicating A's key. B acquires on the new primary.",
		Steps: func(s *story.Stage) {
			a, b := s.Actor("A"), s.Actor("B")

			a.At(0).TryLock()
			b.At(2).TryLock()        // Busy.
			s.At(3).Redis.FailOver() // The promoted replica does not have A's key.
			b.At(5).TryLock()        // With a single node, B acquires the lock.
			a.At(12).Unlock()
		},
		Expect: story.Expect{
			"lock 01": story.TwoHolders,
			"lock 06": story.Safe("B gets N1's vote, but A still has a quorum on N2 and N3"),
		},
	})
}

// A holder that cannot renew on a quorum must stop before another client can collect one.
// Covers Q6 in docs/faults.md.
func TestMajorityLost(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter: "06",
		Summary: "A holds the lock on N1 and N2. N2 goes down, so A cannot renew on a quorum.",
		Steps: func(s *story.Stage) {
			a, b := acquireWithBareQuorum(s)

			s.At(4).N(2).Crash()
			b.At(25.6).TryLock() // Busy: A is still renewing its key on N1.
			a.At(35).Unlock()
			b.At(36).TryLock()
			s.At(37) // B waits a moment for N2's reply.
		},
		Expect: story.Expect{
			"lock 06": story.Safe("A's context is cancelled before B can collect a quorum"),
		},
	})
}

// A node that has lost its data must stay down until every lease that it voted for has expired.
func TestRestartDelayed(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter: "06",
		Summary: "N2 votes for A and loses its data, but stays down for longer than the TTL.",
		Steps: func(s *story.Stage) {
			a, b := acquireWithBareQuorum(s)

			s.At(4).N(2).Crash()
			b.At(5).TryLock()
			s.At(36).N(2).RestartEmpty()
			b.At(37).TryLock()
			a.At(40).Unlock()
		},
		Expect: story.Expect{
			"lock 06": story.Safe("A's lease has expired by the time N2 votes again"),
		},
	})
}

// Redlock assumes that a node remembers its vote. TestRestartDelayed shows the remedy.
// Covers Q6 in docs/faults.md.
func TestNodeRestartsEmpty(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter:    "06",
		KnownLimit: true,
		Summary:    "N2 votes for A, restarts without its data and votes for B. Both have a quorum.",
		Steps: func(s *story.Stage) {
			a, b := acquireWithBareQuorum(s)

			s.At(4).N(2).RestartEmpty()
			b.At(5).TryLock()
			a.At(20).Unlock()
		},
		Expect: story.Expect{
			"lock 06": story.TwoHolders,
		},
	})
}

// Redlock assumes bounded clock drift. A node whose clock jumps forward votes again too early.
func TestClockJumps(t *testing.T) {
	story.Run(t, story.Scenario{
		Chapter:    "06",
		KnownLimit: true,
		Summary:    "N2's clock jumps and A's key expires there early. N2 and N3 give B a quorum.",
		Steps: func(s *story.Stage) {
			a, b := acquireWithBareQuorum(s)

			s.At(4).N(2).JumpClock(time.Minute)
			b.At(5).TryLock()
			a.At(20).Unlock()
		},
		Expect: story.Expect{
			"lock 06": story.TwoHolders,
		},
	})
}

// acquireWithBareQuorum has A acquire the lock while N3 is down, so that it needs both N1 and N2.
func acquireWithBareQuorum(s *story.Stage) (a, b *story.Actor) {
	a, b = s.Actor("A"), s.Actor("B")
	s.N(3).Crash()
	a.At(1).TryLock()
	s.At(2).N(3).Restart()
	b.At(3).TryLock() // Busy: N3's vote alone is not a quorum.
	return a, b
}
