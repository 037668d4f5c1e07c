package seat

import (
	"context"
	"database/sql"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/pgtest"
)

// openDB starts a PostgreSQL server with one seat.
func openDB(t *testing.T) *sql.DB {
	db := pgtest.Start(t)
	_, err := db.Exec(Schema + "; INSERT INTO seats VALUES ('12A')")
	require.NoError(t, err)
	return db
}

// expireReservation simulates ten minutes passing.
func expireReservation(t *testing.T, db *sql.DB) {
	_, err := db.Exec("UPDATE seats SET held_until = held_until - interval '10 minutes'")
	require.NoError(t, err)
}

// fakeBank approves every payment.
type fakeBank struct {
	prefix          string // of its payments' IDs
	duringAuthorize func()
	captured        []string
	cancelled       []string
}

func (b *fakeBank) Authorize(_ context.Context, buyer string) (string, error) {
	if b.duringAuthorize != nil {
		b.duringAuthorize()
	}
	return b.prefix + "payment of " + buyer, nil
}

func (b *fakeBank) Capture(_ context.Context, payment string) error {
	b.captured = append(b.captured, payment)
	return nil
}

func (b *fakeBank) Cancel(_ context.Context, payment string) error {
	b.cancelled = append(b.cancelled, payment)
	return nil
}

// A reservation never sells a seat twice.
// Covers U5 in docs/faults.md.
func TestSeat(t *testing.T) {
	db := openDB(t)
	reset := func(t *testing.T) {
		_, err := db.Exec("UPDATE seats SET buyer = NULL, held_until = NULL, payment = NULL")
		require.NoError(t, err)
	}
	reserve := func(t *testing.T, buyer string) bool {
		t.Helper()
		ok, err := Reserve(t.Context(), db, "12A", buyer)
		require.NoError(t, err)
		return ok
	}

	t.Run("payment in time is captured", func(t *testing.T) {
		reset(t)
		require.True(t, reserve(t, "Ann"))
		require.False(t, reserve(t, "Bob"))
		b := new(fakeBank)
		require.NoError(t, Pay(t.Context(), db, b, "12A", "Ann"))
		require.Equal(t, []string{"payment of Ann"}, b.captured)
		expireReservation(t, db)
		require.False(t, reserve(t, "Bob"), "a sale does not expire")
	})

	t.Run("late payment is voided", func(t *testing.T) {
		reset(t)
		require.True(t, reserve(t, "Ann"))
		b := &fakeBank{duringAuthorize: func() {
			expireReservation(t, db)
			require.True(t, reserve(t, "Bob"))
		}}
		require.ErrorIs(t, Pay(t.Context(), db, b, "12A", "Ann"), ErrTooLate)
		require.Empty(t, b.captured)
		require.Equal(t, []string{"payment of Ann"}, b.cancelled)

		b.duringAuthorize = nil
		require.NoError(t, Pay(t.Context(), db, b, "12A", "Bob"))
		require.Equal(t, []string{"payment of Bob"}, b.captured)
	})

	t.Run("second payment of a double click is voided", func(t *testing.T) {
		reset(t)
		require.True(t, reserve(t, "Ann"))
		b := new(fakeBank)
		require.NoError(t, Pay(t.Context(), db, b, "12A", "Ann"))
		b.prefix = "second "
		err := Pay(t.Context(), db, b, "12A", "Ann")
		require.ErrorIs(t, err, ErrAlreadyBought)
		require.NotErrorIs(t, err, ErrTooLate)
		require.Equal(t, []string{"payment of Ann"}, b.captured)
		require.Equal(t, []string{"second payment of Ann"}, b.cancelled)
	})

	t.Run("one of many concurrent clicks is captured", func(t *testing.T) {
		reset(t)
		require.True(t, reserve(t, "Ann"))
		var captured atomic.Int32
		var wg sync.WaitGroup
		for i := range 20 {
			wg.Go(func() {
				b := &fakeBank{prefix: fmt.Sprint(i)}
				if err := Pay(t.Context(), db, b, "12A", "Ann"); err != nil {
					assert.ErrorIs(t, err, ErrAlreadyBought)
					assert.Len(t, b.cancelled, 1)
				}
				captured.Add(int32(len(b.captured)))
			})
		}
		wg.Wait()
		require.EqualValues(t, 1, captured.Load())
	})

	t.Run("another buyer's purchase is not ours", func(t *testing.T) {
		reset(t)
		require.True(t, reserve(t, "Ann"))
		expireReservation(t, db)
		require.True(t, reserve(t, "Bob"))
		require.NoError(t, Pay(t.Context(), db, new(fakeBank), "12A", "Bob"))
		err := Pay(t.Context(), db, new(fakeBank), "12A", "Ann")
		require.ErrorIs(t, err, ErrTooLate)
		require.NotErrorIs(t, err, ErrAlreadyBought)
	})

	t.Run("reservation expires without a competing buyer", func(t *testing.T) {
		reset(t)
		require.True(t, reserve(t, "Ann"))
		expireReservation(t, db)
		require.ErrorIs(t, Pay(t.Context(), db, new(fakeBank), "12A", "Ann"), ErrTooLate)
	})

	t.Run("Reserve and Sell are idempotent", func(t *testing.T) {
		reset(t)
		heldUntil := func() (expiry string) {
			require.NoError(t, db.QueryRow("SELECT held_until FROM seats").Scan(&expiry))
			return expiry
		}
		require.True(t, reserve(t, "Ann"))
		first := heldUntil()
		require.True(t, reserve(t, "Ann"))
		require.Equal(t, first, heldUntil(), "a retry does not extend the reservation")
		for range 2 {
			sold, err := Sell(t.Context(), db, "12A", "Ann", "payment of Ann")
			require.NoError(t, err)
			require.True(t, sold)
		}
		sold, err := Sell(t.Context(), db, "12A", "Ann", "another payment")
		require.NoError(t, err)
		require.False(t, sold, "a second payment is rejected")
	})

	t.Run("sale completes after the buyer disconnects", func(t *testing.T) {
		reset(t)
		require.True(t, reserve(t, "Ann"))
		ctx, cancel := context.WithCancel(t.Context())
		b := &fakeBank{duringAuthorize: cancel}
		require.NoError(t, Pay(ctx, db, b, "12A", "Ann"))
		require.Equal(t, []string{"payment of Ann"}, b.captured)
	})

	t.Run("one of many concurrent buyers wins", func(t *testing.T) {
		reset(t)
		var winners atomic.Int32
		var wg sync.WaitGroup
		for i := range 20 {
			wg.Go(func() {
				ok, err := Reserve(t.Context(), db, "12A", fmt.Sprint("buyer ", i))
				assert.NoError(t, err)
				if ok {
					winners.Add(1)
				}
			})
		}
		wg.Wait()
		require.EqualValues(t, 1, winners.Load())
	})
}
