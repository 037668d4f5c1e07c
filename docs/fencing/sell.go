package fencing

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	lock "example.com/redislock/07-failover-demo"
)

const (
	claimSQL = `UPDATE stock SET fence = $2 WHERE item = $1 AND fence <= $2 RETURNING amount`
	sellSQL  = `UPDATE stock SET amount = amount - 1 WHERE item = $1 AND fence = $2 AND amount > 0`
)

var (
	ErrSoldOut  = errors.New("sold out")
	ErrRejected = errors.New("stale or unclaimed fencing token, or no such item")
)

// Sell decrements the stock and records the order: both or neither.
func Sell(ctx context.Context, nodes []redis.UniversalClient, db *sql.DB,
	item, orderID string) error {
	const ttl = 30 * time.Second
	return lock.Do(ctx, nodes, "stock:"+item, ttl, func(ctx context.Context, fence int64) error {
		// Claim first, and outside the transaction, which would keep the row locked.
		var amount int64
		err := db.QueryRowContext(ctx, claimSQL, item, fence).Scan(&amount)
		if errors.Is(err, sql.ErrNoRows) {
			return ErrRejected
		}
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
		result, err := tx.ExecContext(ctx, sellSQL, item, fence)
		if err != nil {
			return err
		}
		rows, err := result.RowsAffected()
		if err != nil {
			return err
		}
		if rows == 0 { // A later holder has claimed the row, or the item has just sold out.
			return ErrRejected
		}
		const insert = `INSERT INTO orders (id, item) VALUES ($1, $2)`
		if _, err := tx.ExecContext(ctx, insert, orderID, item); err != nil {
			return err
		}
		return tx.Commit()
	})
}
