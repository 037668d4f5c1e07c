package around_test

import (
	"testing"

	"example.com/redislock/internal/harness/story"
)

// A value read before acquiring may be stale afterwards.
// Covers U2 in docs/faults.md.
func TestReadBeforeLock(t *testing.T) {
	story.Compare(t, story.Comparison{
		Dir:     dir,
		Summary: "B reads the stock and then waits for the lock, while A sells the last item.",
		Check:   checkExactlyOnce,
		Wrong:   onTwoServers("read, then lock", readBeforeLock),
		Right:   onTwoServers("lock, then read", commitBeforeUnlock),
	})
}

func readBeforeLock(s *server) {
	s.Read()
	s.Lock("item:7")
	defer s.Unlock()
	s.Begin()
	s.Write()
	s.Commit()
}

// Under REPEATABLE READ, every read in a transaction uses the snapshot of its first query.
// Covers U2 in docs/faults.md.
func TestTransactionOlderThanTheLock(t *testing.T) {
	story.Compare(t, story.Comparison{
		Dir:     dir,
		Summary: "B reads under the lock, but from a snapshot taken before A's commit.",
		Check:   checkExactlyOnce,
		Wrong:   onTwoServers("query, then lock", queryBeforeLock),
		Right:   onTwoServers("lock, then begin", commitBeforeUnlock),
	})
}

func queryBeforeLock(s *server) {
	s.Begin()
	s.QueryCustomer()
	s.Lock("item:7")
	defer s.Unlock()
	s.Read()
	s.Write()
	s.Commit()
}

// BEGIN alone takes no snapshot, so it is harmless until a query is added before the lock.
func TestSnapshotIsTakenAtTheFirstQuery(t *testing.T) {
	story.Compare(t, story.Comparison{
		Dir:     dir,
		Summary: "B's query for the customer takes the snapshot. Without it, B sees A's sale.",
		Check:   checkExactlyOnce,
		Wrong:   onTwoServers("begin, query, lock", queryBeforeLock),
		Right:   onTwoServers("begin, lock, query", beginBeforeLock),
	})
}

func beginBeforeLock(s *server) {
	s.Begin()
	s.Lock("item:7")
	defer s.Unlock()
	s.QueryCustomer()
	s.Read()
	s.Write()
	s.Commit()
}

// Many frameworks route reads to a replica automatically.
// Covers U3 in docs/faults.md.
func TestNextHolderReadsAReplica(t *testing.T) {
	story.Compare(t, story.Comparison{
		Dir:     dir,
		Summary: "B reads from a replica that has not received A's commit yet.",
		Check:   checkExactlyOnce,
		Wrong:   onTwoServers("read a replica", readFromReplica),
		Right:   onTwoServers("read the primary", commitBeforeUnlock),
	})
}

func readFromReplica(s *server) {
	s.Lock("item:7")
	defer s.Unlock()
	s.Begin()
	s.ReadReplica()
	s.Write()
	s.Commit()
}

// Both servers have missed the same cache entry.
// Covers U7 in docs/faults.md.
func TestDoubleCheckedLocking(t *testing.T) {
	story.Compare(t, story.Comparison{
		Dir:     dir,
		Summary: "A fills the cache while B waits for the lock. Then B fills it again.",
		Check:   checkExactlyOnce,
		Wrong:   onTwoServers("lock and fill", fillUnconditionally),
		Right:   onTwoServers("lock, recheck and fill", fillIfMissing),
	})
}

func fillUnconditionally(s *server) {
	s.Lock("cache:7")
	defer s.Unlock()
	s.FillCache()
}

func fillIfMissing(s *server) {
	s.Lock("cache:7")
	defer s.Unlock()
	if !s.CheckCache() {
		s.FillCache()
	}
}
