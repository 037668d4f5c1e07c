package sim

// In an exploration, each request blocks at a gate until a step of the schedule selects it.

import (
	"cmp"
	"slices"
	"testing/synctest"

	"example.com/redislock/internal/harness/resp"
)

// Work represents the work in a critical section. In an exploration it blocks like a request, so
// that other clients, expiries and renewals can come first. Otherwise it returns immediately.
func (c *Client) Work() { c.world.waitAtGate(&request{client: c, args: []string{"work"}}) }

func (w *World) waitAtGate(r *request) {
	w.mu.Lock()
	gate := w.gate
	w.mu.Unlock()
	if gate != nil {
		gate(r)
	}
}

// pendingRequest is a request that is blocked at the gate.
type pendingRequest struct {
	*request
	proceed chan struct{}
}

// nodeNumber counts nodes from 1. It is 0 for Client.Work.
func (p *pendingRequest) nodeNumber() int {
	if p.isWork() {
		return 0
	}
	return p.conn.node.index + 1
}

// hold blocks the client's goroutine until the request is selected or the schedule ends.
func (s *scheduler) hold(r *request) {
	if !r.isWork() && r.conn.broken() {
		return // It fails immediately, so there is nothing to schedule.
	}
	r.sent = s.world.Now()
	p := &pendingRequest{request: r, proceed: make(chan struct{})}
	s.enqueue(p)
	select {
	case <-p.proceed:
	case <-s.stopped:
	}
	r.delay = s.world.Now() - r.sent
	r.client.waitWhilePaused() // The client may have crashed in the meantime.
}

// enqueue makes a request selectable, unless it is a renewal beyond the plan's limit or repeats a
// release that is still in the network. Its many retries, with jitter, would make the search
// too large, and not repeatable.
func (s *scheduler) enqueue(p *pendingRequest) {
	entered, left := countSections(s.world.History(), p.client.name)
	isRenewal := resp.Extends(p.args) && entered > 0
	if isRenewal && left >= entered { // a violation even if it is never delivered
		s.world.Record(Event{Kind: Call, Client: p.client.name, Key: p.key(), Text: SendsRenewal})
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if isRenewal {
		if s.budget.Renewals == 0 {
			return
		}
		s.budget.Renewals--
	}
	inNetwork := slices.Concat(s.pending, s.withheld)
	if resp.Releases(p.args) && slices.ContainsFunc(inNetwork, p.repeats) {
		s.withheld = append(s.withheld, p)
		return
	}
	s.pending = append(s.pending, p)
	s.signalActivity()
}

// repeats reports whether p resends an earlier request. Lock 05 may have appended further tokens.
func (p *pendingRequest) repeats(earlier *pendingRequest) bool {
	common := p.args[:min(len(p.args), len(earlier.args))]
	return p.client == earlier.client && p.nodeNumber() == earlier.nodeNumber() &&
		slices.Equal(common, earlier.args)
}

// countSections returns how often a client has entered and left a critical section.
func countSections(h *History, client string) (entered, left int) {
	for _, e := range h.Events {
		if e.Client != client {
			continue
		}
		switch e.Kind {
		case Enter:
			entered++
		case Leave:
			left++
		}
	}
	return entered, left
}

// pendingOf returns a client's pending requests, in an order that does not depend on which of its
// goroutines ran first. It requires s.mu.
func (s *scheduler) pendingOf(c *Client) []*pendingRequest {
	var requests []*pendingRequest
	for _, p := range s.pending {
		if p.client == c {
			requests = append(requests, p)
		}
	}
	slices.SortStableFunc(requests, func(a, b *pendingRequest) int {
		return cmp.Or(
			cmp.Compare(a.nodeNumber(), b.nodeNumber()),
			cmp.Compare(a.name(), b.name()),
			cmp.Compare(a.key(), b.key()),
		)
	})
	return requests
}

// unblock lets a request through the gate.
func (s *scheduler) unblock(p *pendingRequest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pending = slices.DeleteFunc(s.pending, func(other *pendingRequest) bool { return other == p })
	close(p.proceed)
}

// failBrokenRequests unblocks, one at a time, the requests whose connection has broken.
func (s *scheduler) failBrokenRequests() {
	for _, process := range s.processes {
		s.mu.Lock()
		requests := s.pendingOf(process.Client)
		s.mu.Unlock()
		for _, p := range requests {
			if !p.isWork() && p.conn.broken() && !p.client.crashed {
				s.unblock(p)
				synctest.Wait()
			}
		}
	}
}
