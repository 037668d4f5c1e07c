package around_test

import (
	"testing"
	"time"

	"example.com/redislock/internal/harness/story"
)

// Ann has ten minutes to pay, and her payment is authorized ten seconds too late.
// Covers U5 in docs/faults.md.
func TestSeatIsHeldWhileItsBuyerPays(t *testing.T) {
	story.Compare(t, story.Comparison{
		Dir:     dir,
		Summary: "Ann pays just before her time is up. When the bank approves, Bob has the seat.",
		Check:   checkExactlyOnce,
		Wrong:   story.Variant{Name: "lock the seat", Steps: checkoutWithLock},
		Right:   story.Variant{Name: "reserve the seat", Steps: checkoutWithReservation},
	})
}

func checkoutWithLock(s *story.Stage) {
	s.Key = "seat:12A"
	ann, bob := s.Actor("Ann"), s.Actor("Bob")

	ann.At(0).TryLock()
	bob.At(302).TryLock() // busy
	startPayment(ann.At(595))
	ann.At(601).Unlock() // her ten minutes are over
	bob.At(605).TryLock()
	issueTicket(ann.At(610))
	startPayment(bob.At(620))
	issueTicket(bob.At(630))
	bob.At(631).Unlock()
}

func checkoutWithReservation(s *story.Stage) {
	ann, bob := s.Actor("Ann"), s.Actor("Bob")
	var seat seatRow

	seat.reserve(ann.At(0))
	seat.reserve(bob.At(302)) // rejected
	startPayment(ann.At(595))
	seat.reserve(bob.At(605)) // Ann's reservation has expired
	seat.confirm(ann.At(610))
	startPayment(bob.At(620))
	seat.confirm(bob.At(630))
}

func startPayment(a *story.Actor) { recordStep(a, "starts paying") }
func issueTicket(a *story.Actor)  { recordEffect(a, "sold", "gets the seat") }

// seatRow is an in-memory model of the SQL in package seat.
type seatRow struct {
	buyer     string
	heldUntil time.Time
}

func (s *seatRow) reserved() bool { return time.Now().Before(s.heldUntil) }

func (s *seatRow) reserve(a *story.Actor) {
	if s.reserved() {
		recordStep(a, "rejected: held by "+s.buyer)
		return
	}
	s.buyer = a.Name()
	s.heldUntil = time.Now().Add(10 * time.Minute)
	recordStep(a, "reserves the seat")
}

func (s *seatRow) confirm(a *story.Actor) {
	if !s.reserved() || s.buyer != a.Name() {
		recordStep(a, "payment voided")
		return
	}
	issueTicket(a)
}
