package judge

import (
	"context"
	"fmt"

	"github.com/redis/go-redis/v9"
)

// storage is the half of chapter 07 that checks fencing tokens.
type storage struct {
	readFunc  func(context.Context, *redis.Client, string, int64) (string, error)
	writeFunc func(context.Context, *redis.Client, string, string, int64) (bool, error)
}

func (s storage) requirements() []requirement {
	return []requirement{
		{"The current holder can read and write repeatedly", s.storesValues},
		{"Write rejects a token lower than an earlier Write's", s.rejectsAfterWrite},
		{"Write rejects a token lower than an earlier Read's", s.rejectsAfterRead},
		{"A stale Read never lowers the highest token", s.keepsHighestToken},
		{"Write is atomic", s.writesAtomically},
		{"No stale write slips in during a Read", s.readsAtomically},
		{"Read and Write return storage errors", s.returnsErrors},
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
	s.write(tr, c, value, fence).expect(true, "the storage has seen no higher token")
}

// expectValue reads as the current holder.
func (s storage) expectValue(tr *trial, want string) {
	var got string
	s.read(tr, tr.b, currentFence, &got).result()
	if got != want {
		tr.fail("B's Read returned %q; want %q.", got, want)
	}
}

func (s storage) storesValues(tr *trial) {
	s.expectValue(tr, "")
	for _, value := range []string{"first", "second"} {
		s.mustWrite(tr, tr.b, value, currentFence)
		s.expectValue(tr, value)
	}
	tr.start(tr.a, "Write to another key", func() (bool, error) {
		return s.writeFunc(tr.ctx, tr.a.rdb, "price", "other", 1)
	}).expect(true, "each key has its own highest token")
}

func (s storage) rejectsAfterWrite(tr *trial) {
	s.mustWrite(tr, tr.a, "old", staleFence)
	s.mustWrite(tr, tr.b, "new", currentFence)
	for range 2 { // The first rejection must not lower the highest token.
		s.write(tr, tr.a, "stale", staleFence).expect(false, "B has written with a higher token")
	}
	s.expectValue(tr, "new")
}

func (s storage) rejectsAfterRead(tr *trial) {
	s.mustWrite(tr, tr.a, "old", staleFence)
	s.expectValue(tr, "old")
	s.write(tr, tr.a, "stale", staleFence).expect(false, "B has read with a higher token")
}

func (s storage) keepsHighestToken(tr *trial) {
	tr.a.PauseBefore(tr.faultTarget())
	paused := s.read(tr, tr.a, staleFence, new(string))
	if !tr.faultFired.Load() {
		return
	}
	s.expectValue(tr, "")
	tr.a.Resume()
	paused.within(callTimeout) // Refusing a stale read with an error is also correct.
	s.write(tr, tr.a, "stale", staleFence).expect(false, "B has read with a higher token")
}

func (s storage) writesAtomically(tr *trial) {
	tr.a.PauseBefore(tr.faultTarget())
	paused := s.write(tr, tr.a, "stale", staleFence)
	s.mustWrite(tr, tr.b, "new", currentFence)
	tr.a.Resume()
	paused.result()
	s.expectValue(tr, "new")
}

func (s storage) readsAtomically(tr *trial) {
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

func (s storage) returnsErrors(tr *trial) {
	tr.node.FailCommands(outageReply)
	s.read(tr, tr.b, currentFence, new(string)).expectError("the storage replied with an error")
	s.write(tr, tr.b, "new", currentFence).expectError("the storage replied with an error")
}
