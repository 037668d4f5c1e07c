package fencing

import (
	"context"
	"database/sql"
	"errors"
)

// OrdersSchema creates Sell's second table. It needs no fence, because the item's row guards it.
const OrdersSchema = `CREATE TABLE orders (
  id   text PRIMARY KEY,
  item text NOT NULL
)`

// ErrSoldOut means that the item has no stock left.
var ErrSoldOut = errors.New("sold out")

// Sell decrements the stock and records the order: both or neither. It is idempotent, so after an
// outage or a rejection, you can acquire the lock and call it again. A fence does not order one
// holder's goroutines, so make one call at a time.
func Sell(ctx context.Context, db *sql.DB, item, orderID string, fence int64) error {
	amount, err := Claim(ctx, db, item, fence) // Commits at once. Read only after it.
	if err != nil {
		return err
	}
	const query = `SELECT EXISTS (SELECT FROM orders WHERE id = $1 AND item = $2)`
	var recorded bool
	if err := db.QueryRowContext(ctx, query, orderID, item).Scan(&recorded); err != nil {
		return err
	}
	if recorded {
		return nil
	}
	if amount < 1 {
		return ErrSoldOut
	}

	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback() // Does nothing after Commit.
	const limitPause = `SET LOCAL idle_in_transaction_session_timeout = '5s'`
	if _, err := tx.ExecContext(ctx, limitPause); err != nil {
		return err
	}
	result, err := tx.ExecContext(ctx, writeSQL, item, fence, amount-1)
	if err != nil {
		return err
	}
	rows, err := result.RowsAffected()
	if err != nil {
		return err
	}
	if rows == 0 {
		return ErrRejected
	}
	const insert = `INSERT INTO orders (id, item) VALUES ($1, $2)`
	if _, err := tx.ExecContext(ctx, insert, orderID, item); err != nil {
		return err
	}
	return tx.Commit()
}
