package judge

import (
	"context"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"
)

// storage is the half of chapter 07 that checks fencing tokens.
type storage struct {
	readFunc  func(context.Context, redis.UniversalClient, string, int64) (string, error)
	writeFunc func(context.Context, redis.UniversalClient, string, string, int64) (bool, error)
}

func (s storage) requirements() []requirement {
	return []requirement{
		{"The current holder can read and write repeatedly", s.storesValues},
		{"Write rejects a fence lower than an earlier Write's", s.rejectsAfterWrite},
		{"Write rejects a fence lower than an earlier Read's", s.rejectsAfterRead},
		{"A stale Read never lowers the highest fence", s.keepsHighestFence},
		{"A stale Write changes nothing, even after a pause", s.writesAtomically},
		{"Once Read has the value, no stale Write can change it", s.readsAtomically},
		{"If the storage fails, Read returns the error", s.readReturnsErrors},
		{"If the storage fails, Write returns the error", s.writeReturnsErrors},
	}
}

// In these scenarios the trial's node is the storage. A is the stale holder and B the current one.
const (
	dataKey = "stock"

	// Compared as strings, these two are in the wrong order.
	staleFence   = 9
	currentFence = 10
)

// read stores the result in value when the call returns.
func (s storage) read(tr *trial, c *client, fence int64, value *string) *call {
	return tr.start(c, fmt.Sprintf("Read(%d)", fence), func() (_ bool, err error) {
		*value, err = s.readFunc(tr.ctx, c.rdb, dataKey, fence)
		return true, err
	})
}

func (s storage) write(tr *trial, c *client, value string, fence int64) *call {
	return tr.start(c, fmt.Sprintf("Write(%q, %d)", value, fence), func() (bool, error) {
		return s.writeFunc(tr.ctx, c.rdb, dataKey, value, fence)
	})
}

func (s storage) mustWrite(tr *trial, c *client, value string, fence int64) {
	s.write(tr, c, value, fence).expect(true, "the storage has seen no higher fence")
}

// expectValue reads as the current holder.
func (s storage) expectValue(tr *trial, want string) {
	var got string
	read := s.read(tr, tr.b, currentFence, &got)
	read.result()
	if got != want {
		read.hintIfNil()
		tr.fail("B's Read returned %q; want %q.", got, want)
	}
}

func (s storage) storesValues(tr *trial) {
	tr.suspect("Read does not return \"\" for a missing value, or calls String(), which describes " +
		"the whole command. Text() returns a script's reply.")
	s.expectValue(tr, "")
	const last = "a:1, b|2" // exposes a value that shares a string with its fence
	for _, value := range []string{"first", last} {
		tr.suspect("Write rejects a fence equal to the highest, or stores the value but does not " +
			"return true.")
		write := s.write(tr, tr.b, value, currentFence).hintIfScript(goTrap, returnTrap)
		write.expect(true, "the storage has seen no higher fence")
		tr.suspect("Write and Read disagree on where the value is, or one of them alters it.")
		tr.suspectLastCall()
		s.expectValue(tr, value)
	}
	tr.suspect("Names share one key, or Write returns false for a name that has no fence yet.")
	tr.start(tr.a, "Write to another name", func() (bool, error) {
		return s.writeFunc(tr.ctx, tr.a.rdb, "price", "other", 1)
	}).expect(true, "each name has its own highest fence")
	s.expectValue(tr, last)
}

func (s storage) rejectsAfterWrite(tr *trial) {
	tr.suspect("Write compares the fences with the wrong operator, or as strings, where \"9\" is " +
		"greater than \"10\". Use tonumber.")
	s.mustWrite(tr, tr.a, "old", staleFence)
	s.mustWrite(tr, tr.b, "new", currentFence)
	tr.suspect("Write does not store its fence, misreads the stored one, or reports a " +
		"rejection as true.")
	const reason = "B has written with a higher fence"
	s.write(tr, tr.a, "stale", staleFence).hintIfScript(goTrap).expect(false, reason)
	tr.suspect("Write stores something before it checks the fence.")
	tr.suspectLastCall()
	// The first rejection must not lower the highest fence.
	s.write(tr, tr.a, "stale", staleFence).expect(false, reason)
	tr.suspectLastCall()
	s.expectValue(tr, "new")
}

func (s storage) rejectsAfterRead(tr *trial) {
	tr.suspect("Read does not store its fence where Write looks, or compares it as a string.")
	s.mustWrite(tr, tr.a, "old", staleFence)
	s.expectValue(tr, "old")
	tr.suspectLastCall()
	s.write(tr, tr.a, "stale", staleFence).expect(false, "B has read with a higher fence")
}

func (s storage) keepsHighestFence(tr *trial) {
	tr.suspect("Read stores its fence even if it is lower, stores none for a missing value, or " +
		"compares and stores in separate commands.")
	tr.a.PauseBefore(tr.faultTarget())
	paused := s.read(tr, tr.a, staleFence, new(string))
	if !tr.faultFired.Load() {
		return
	}
	s.expectValue(tr, "")
	tr.a.Resume()
	paused.within(callTimeout) // Refusing a stale read with an error is also correct.
	tr.suspectLastCall()
	s.write(tr, tr.a, "stale", staleFence).expect(false, "B has read with a higher fence")
}

func (s storage) writesAtomically(tr *trial) {
	tr.suspect("Write checks the fence with one command and stores with another. Do both in one " +
		"script.")
	tr.a.PauseBefore(tr.faultTarget())
	paused := s.write(tr, tr.a, "stale", staleFence)
	s.mustWrite(tr, tr.b, "new", currentFence)
	tr.a.Resume()
	paused.result()
	s.expectValue(tr, "new")
}

func (s storage) readsAtomically(tr *trial) {
	tr.suspect("Read gets the value before it stores the fence. Do both in one script.")
	s.mustWrite(tr, tr.a, "old", staleFence)
	tr.b.PauseBefore(tr.faultTarget())
	var value string
	paused := s.read(tr, tr.b, currentFence, &value)
	accepted := s.write(tr, tr.a, "late", staleFence).result()
	tr.b.Resume()
	paused.result()
	if accepted && value != "late" {
		tr.fail("The storage accepted A's write, but B read %q and will overwrite it.", value)
	}
}

func (s storage) rejectsZero(tr *trial) {
	tr.suspect("A missing fence counts as 0, so a caller that forgot to pass its fence is " +
		"accepted. Fences start at 1.")
	const reason = "no holder has that fence"
	s.write(tr, tr.a, "new", 0).expectFailure(reason)
	s.read(tr, tr.a, 0, new(string)).within(callTimeout)
	s.write(tr, tr.a, "new", 0).expectFailure(reason)
	s.expectValue(tr, "")
}

func (s storage) neverForgets(tr *trial) {
	tr.suspect("A key in the storage has a TTL, but a pause can outlast any TTL.")
	const longPause = 1000 * time.Hour
	s.expectValue(tr, "")
	tr.sleep(longPause)
	s.write(tr, tr.a, "stale", staleFence).expect(false, "B has read with a higher fence")

	s.mustWrite(tr, tr.b, "new", currentFence)
	s.expectValue(tr, "new")
	tr.sleep(longPause)
	s.write(tr, tr.a, "stale", staleFence).expect(false, "B has written with a higher fence")
	s.expectValue(tr, "new")

	s.read(tr, tr.a, currentFence+1, new(string)).result()
	tr.sleep(longPause)
	s.write(tr, tr.b, "stale", currentFence).expect(false, "A has read with a higher fence")
}

// keepsAllDigits cannot expose Lua's tostring, which rounds in Redis but not in miniredis.
func (s storage) keepsAllDigits(tr *trial) {
	tr.suspect("Read or Write rounds the fence, or cuts it to 32 bits. Pass it as an int64, and " +
		"store the string that the script received.")
	const fence = 1 << 52
	s.mustWrite(tr, tr.a, "first", fence)
	tr.suspectLastCall()
	s.mustWrite(tr, tr.a, "second", fence)

	s.read(tr, tr.b, fence+1, new(string)).result()
	tr.suspectLastCall()
	s.write(tr, tr.a, "stale", fence).expect(false, "B has read with a higher fence")
	s.mustWrite(tr, tr.b, "new", fence+1)

	s.mustWrite(tr, tr.a, "newer", fence+2)
	tr.suspectLastCall()
	s.write(tr, tr.b, "stale", fence+1).expect(false, "A has written with a higher fence")
}

func (s storage) readReturnsErrors(tr *trial) {
	tr.expectErrors(func() *call { return s.read(tr, tr.a, currentFence, new(string)) })
}

func (s storage) writeReturnsErrors(tr *trial) {
	tr.expectErrors(func() *call { return s.write(tr, tr.a, "new", currentFence) })
}
