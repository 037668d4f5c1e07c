// Package seat reserves a seat during checkout without a lock. The seat's row records the buyer and
// an expiry time, and each step is one conditional update.
package seat

import (
	"context"
	"database/sql"
	"errors"
	"time"
)

// Schema creates the table. A seat without a buyer is available, and one with a payment is sold.
const Schema = `
CREATE TABLE seats (
	id         text PRIMARY KEY,
	buyer      text,
	held_until timestamptz,
	payment    text
)`

// Reserve holds an available seat for ten minutes and reports whether buyer has it. A retry
// succeeds without extending the reservation.
func Reserve(ctx context.Context, db *sql.DB, seat, buyer string) (bool, error) {
	return updatedOneRow(db.ExecContext(ctx, `
		UPDATE seats
		   SET buyer = $2,
		       held_until = CASE WHEN buyer = $2 AND held_until > now() THEN held_until
		                         ELSE now() + interval '10 minutes' END
		 WHERE id = $1 AND payment IS NULL
		   AND (buyer IS NULL OR buyer = $2 OR held_until <= now())`, seat, buyer))
}

// Sell completes the sale if buyer's reservation is still valid. It is idempotent per payment.
func Sell(ctx context.Context, db *sql.DB, seat, buyer, payment string) (bool, error) {
	return updatedOneRow(db.ExecContext(ctx, `
		UPDATE seats
		   SET payment = $3
		 WHERE id = $1 AND buyer = $2
		   AND (payment = $3 OR payment IS NULL AND held_until > now())`, seat, buyer, payment))
}

func updatedOneRow(result sql.Result, err error) (bool, error) {
	if err != nil {
		return false, err
	}
	rows, err := result.RowsAffected()
	return rows == 1, err
}

// ErrTooLate means that the payment was authorized after the reservation had expired.
var ErrTooLate = errors.New("the seat is no longer reserved for this buyer")

// ErrAlreadyBought means that the buyer owns the seat through another payment, as after a double
// click.
var ErrAlreadyBought = errors.New("this buyer has already bought the seat")

// Bank charges in two phases. An authorization that is never captured lapses after a few days.
type Bank interface {
	Authorize(ctx context.Context, buyer string) (payment string, err error)
	Capture(ctx context.Context, payment string) error
	Cancel(ctx context.Context, payment string) error
}

// Pay charges buyer for a reserved seat. On ErrTooLate, or ErrAlreadyBought after a double click,
// it voids the authorization. After any other error the seat may be sold but unpaid, so a
// reconciliation job must retry the capture of the payment in the seat's row.
func Pay(ctx context.Context, db *sql.DB, bank Bank, seat, buyer string) error {
	payment, err := bank.Authorize(ctx, buyer) // may take minutes; no lock is held
	if err != nil {
		return err
	}
	// Finish even if the buyer disconnects.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	sold, err := Sell(ctx, db, seat, buyer, payment)
	switch {
	case err != nil:
		return err
	case !sold:
		return errors.Join(whyNotSold(ctx, db, seat, buyer), bank.Cancel(ctx, payment))
	}
	return bank.Capture(ctx, payment)
}

// whyNotSold returns the error for a payment that Sell has rejected.
func whyNotSold(ctx context.Context, db *sql.DB, seat, buyer string) error {
	var bought bool
	err := db.QueryRowContext(ctx, `
		SELECT EXISTS (SELECT 1 FROM seats WHERE id = $1 AND buyer = $2 AND payment IS NOT NULL)`,
		seat, buyer).Scan(&bought)
	switch {
	case err != nil:
		return err
	case bought:
		return ErrAlreadyBought
	}
	return ErrTooLate
}
