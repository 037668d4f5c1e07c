// Package fencing shows how PostgreSQL checks the fencing tokens, or fences, of chapter 07, and how
// to delete that lock's old counters. README.md explains both.
package fencing

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
)

// Schema creates the table. The fence column holds the highest fence that has claimed the row.
const Schema = `CREATE TABLE stock (
  item   text PRIMARY KEY,
  amount bigint NOT NULL,
  fence  bigint NOT NULL DEFAULT 0
);`

// OrdersSchema creates Sell's second table. It needs no fence, because the item's row guards it.
const OrdersSchema = `CREATE TABLE orders (
  id   text PRIMARY KEY,
  item text NOT NULL
);`

// Claim returns the amount in stock, and makes the row reject all lower fences from now on.
// Goroutines must not share a fence, because it does not order them.
func Claim(ctx context.Context, db *sql.DB, item string, fence int64) (int64, error) {
	if fence < 1 {
		return 0, fmt.Errorf("claim %q: fencing token %d is not positive", item, fence)
	}
	var amount int64
	err := db.QueryRowContext(ctx, claimSQL, item, fence).Scan(&amount)
	if errors.Is(err, sql.ErrNoRows) {
		err = ErrRejected
	}
	if err != nil {
		return 0, fmt.Errorf("claim %q: %w", item, err)
	}
	return amount, nil
}

// Write stores a new amount if fence is the last one that has claimed the row. After an error other
// than ErrRejected, the amount may be stored, even later, so do not write with that fence again.
func Write(ctx context.Context, db *sql.DB, item string, fence, amount int64) error {
	if fence < 1 {
		return fmt.Errorf("write %q: fencing token %d is not positive", item, fence)
	}
	// A DB can resend a statement, whose original could then undo the next write. A Conn cannot.
	conn, err := db.Conn(ctx)
	if err != nil {
		return fmt.Errorf("write %q: %w", item, err)
	}
	defer conn.Close()
	const writeSQL = `UPDATE stock SET amount = $3 WHERE item = $1 AND fence = $2`
	result, err := conn.ExecContext(ctx, writeSQL, item, fence, amount)
	if err != nil {
		return fmt.Errorf("write %q: %w", item, err)
	}
	rows, err := result.RowsAffected()
	if err != nil {
		return fmt.Errorf("write %q: %w", item, err)
	}
	if rows == 0 {
		return fmt.Errorf("write %q: %w", item, ErrRejected)
	}
	return nil
}
