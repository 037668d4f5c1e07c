package around_test

import (
	"testing"

	"example.com/redislock/internal/harness/story"
)

// A lock excludes only clients that use the same key.
// Covers U4 in docs/faults.md.
func TestKeyNamesTheBuyer(t *testing.T) {
	story.Compare(t, story.Comparison{
		Dir:     dir,
		Summary: "The key contains the buyer's name, so each buyer acquires a different lock.",
		Check:   checkExactlyOnce,
		Wrong:   onTwoServers("lock the buyer", lockPerBuyer),
		Right:   onTwoServers("lock the item", commitBeforeUnlock),
	})
}

func lockPerBuyer(s *server) {
	s.Lock("item:7:" + s.Name())
	defer s.Unlock()
	s.Sell()
}

// A coarse key serializes unrelated work.
// Covers U4 in docs/faults.md.
func TestKeyNamesTheWholeShop(t *testing.T) {
	story.Compare(t, story.Comparison{
		Dir:     dir,
		Summary: "A sells a chair and B a table. They share one key, so B waits needlessly.",
		Check:   checkNoContention,
		Wrong:   onTwoServers("lock all items", lockAllItems),
		Right:   onTwoServers("lock one item", lockPerItem),
	})
}

func lockAllItems(s *server) {
	s.Lock("items")
	defer s.Unlock()
	s.SellOwnItem()
}

func lockPerItem(s *server) {
	s.Lock("item:" + s.ownItem)
	defer s.Unlock()
	s.SellOwnItem()
}

// A failed acquire must stop the handler.
// Covers U6 in docs/faults.md.
func TestTryLockResultIgnored(t *testing.T) {
	story.Compare(t, story.Comparison{
		Dir:     dir,
		Summary: "B fails to acquire the lock and sells anyway.",
		Check:   checkExactlyOnce,
		Wrong:   onTwoServers("ignore the result", ignoreTryLockResult),
		Right:   onTwoServers("stop if busy", stopIfBusy),
	})
}

func ignoreTryLockResult(s *server) {
	s.TryLock("item:7")
	defer s.Unlock()
	s.Sell()
}

func stopIfBusy(s *server) {
	if !s.TryLock("item:7") {
		return
	}
	defer s.Unlock()
	s.Sell()
}

// A goroutine, callback or queued job can outlive the critical section.
// Covers U8 in docs/faults.md.
func TestAsyncWorkOutlivesLock(t *testing.T) {
	story.Compare(t, story.Comparison{
		Dir:     dir,
		Summary: "A starts the sale in a goroutine and unlocks, so the sale runs unprotected.",
		Check:   checkExactlyOnce,
		Wrong:   onTwoServers("unlock without waiting", sellInBackground),
		Right:   onTwoServers("wait, then unlock", sellAndWait),
	})
}

func sellInBackground(s *server) {
	s.Lock("item:7")
	defer s.Unlock()
	s.Go(s.Sell)
}

func sellAndWait(s *server) {
	s.Lock("item:7")
	defer s.Unlock()
	wait := s.Go(s.Sell)
	wait()
}
