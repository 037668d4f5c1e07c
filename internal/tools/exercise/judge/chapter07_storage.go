package judge

import (
	"fmt"
)

// In these scenarios the trial's node is the storage. A is the stale holder and B the current one.
const (
	dataKey = "stock"

	// Compared as strings, these two are in the wrong order.
	staleFence   = 9
	currentFence = 10
)

// read stores the result in value when the call returns.
func (s Chapter07) read(tr *trial, c *client, fence int64, value *string) *call {
	return tr.start(c, fmt.Sprintf("Read(%d)", fence), func() (_ bool, err error) {
		*value, err = s.Read(tr.ctx, c.rdb, dataKey, fence)
		return true, err
	})
}

func (s Chapter07) write(tr *trial, c *client, value string, fence int64) *call {
	return tr.start(c, fmt.Sprintf("Write(%q, %d)", value, fence), func() (bool, error) {
		return s.Write(tr.ctx, c.rdb, dataKey, value, fence)
	})
}

func (s Chapter07) mustWrite(tr *trial, c *client, value string, fence int64) {
	s.write(tr, c, value, fence).expect(true, "the storage has seen no higher token")
}

// expectValue reads as the current holder.
func (s Chapter07) expectValue(tr *trial, want string) {
	var got string
	s.read(tr, tr.b, currentFence, &got).result()
	if got != want {
		tr.fail("B's Read returned %q; want %q.", got, want)
	}
}

func (s Chapter07) storesValues(tr *trial) {
	s.expectValue(tr, "")
	for _, value := range []string{"first", "second"} {
		s.mustWrite(tr, tr.b, value, currentFence)
		s.expectValue(tr, value)
	}
	tr.start(tr.a, "Write to another key", func() (bool, error) {
		return s.Write(tr.ctx, tr.a.rdb, "price", "other", 1)
	}).expect(true, "each key has its own highest token")
}

func (s Chapter07) rejectsAfterWrite(tr *trial) {
	s.mustWrite(tr, tr.a, "old", staleFence)
	s.mustWrite(tr, tr.b, "new", currentFence)
	for range 2 { // The first rejection must not lower the highest token.
		s.write(tr, tr.a, "stale", staleFence).expect(false, "B has written with a higher token")
	}
	s.expectValue(tr, "new")
}

func (s Chapter07) rejectsAfterRead(tr *trial) {
	s.mustWrite(tr, tr.a, "old", staleFence)
	s.expectValue(tr, "old")
	s.write(tr, tr.a, "stale", staleFence).expect(false, "B has read with a higher token")
}

func (s Chapter07) keepsHighestToken(tr *trial) {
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

func (s Chapter07) writesAtomically(tr *trial) {
	tr.a.PauseBefore(tr.faultTarget())
	paused := s.write(tr, tr.a, "stale", staleFence)
	s.mustWrite(tr, tr.b, "new", currentFence)
	tr.a.Resume()
	paused.result()
	s.expectValue(tr, "new")
}

func (s Chapter07) readsAtomically(tr *trial) {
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

func (s Chapter07) returnsErrors(tr *trial) {
	tr.node.FailCommands(outageReply)
	s.read(tr, tr.b, currentFence, new(string)).expectError()
	s.write(tr, tr.b, "new", currentFence).expectError()
}
