// Package fencing shows how a PostgreSQL table checks the fencing tokens of chapter 07.
//
// A lock holder claims a row with its token when it reads, and writes only if the row still has
// that token. Checking the token on the write alone is not enough: a stale holder could write
// between the new holder's read and write, and that update would be lost.
package fencing

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
)

// Schema creates the table. The fence column holds the highest token that has claimed the row.
const Schema = `CREATE TABLE stock (
  item   text PRIMARY KEY,
  amount bigint NOT NULL,
  fence  bigint NOT NULL DEFAULT 0
)`

const claimSQL = `-- Read item $1 and claim it with fence $2.
UPDATE stock SET fence = $2
 WHERE item = $1 AND fence <= $2
RETURNING amount`

const writeSQL = `-- Write amount $3, unless a higher fence has claimed the row.
UPDATE stock SET amount = $3
 WHERE item = $1 AND fence = $2`

// ErrRejected means that a statement matched no row. A rejected write may still have been stored:
// if its reply is lost, database/sql can resend it after a later holder has claimed the row. So
// start over only if the work is idempotent.
var ErrRejected = errors.New("stale or unclaimed fencing token, or no such item")

// Claim returns the amount in stock, and makes the row reject all lower tokens from now on.
func Claim(ctx context.Context, db *sql.DB, item string, token int64) (int64, error) {
	if token < 1 {
		return 0, fmt.Errorf("claim %q: fencing token %d is not positive", item, token)
	}
	var amount int64
	err := db.QueryRowContext(ctx, claimSQL, item, token).Scan(&amount)
	if errors.Is(err, sql.ErrNoRows) {
		err = ErrRejected
	}
	if err != nil {
		return 0, fmt.Errorf("claim %q: %w", item, err)
	}
	return amount, nil
}

// Write stores a new amount if token is the last one that has claimed the row.
func Write(ctx context.Context, db *sql.DB, item string, token, amount int64) error {
	if token < 1 {
		return fmt.Errorf("write %q: fencing token %d is not positive", item, token)
	}
	result, err := db.ExecContext(ctx, writeSQL, item, token, amount)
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
