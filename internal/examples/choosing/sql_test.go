package choosing

import (
	"database/sql"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/pgtest"
)

const fixtureSQL = `
CREATE TABLE items (id int PRIMARY KEY, stock int);
CREATE TABLE offers (id int PRIMARY KEY, price int, version int);
CREATE TABLE orders (id int PRIMARY KEY, state text);
CREATE TABLE accounts (id int PRIMARY KEY, balance int);
CREATE TABLE jobs (id int PRIMARY KEY, state text);
INSERT INTO items VALUES (1, 3), (2, 3);
INSERT INTO offers VALUES (1, 100, 12);
INSERT INTO orders VALUES (1, 'new');
INSERT INTO accounts VALUES (1, 100);
INSERT INTO jobs VALUES (1, 'done'), (2, 'new'), (3, 'new');`

func TestSQL(t *testing.T) {
	db := pgtest.Start(t)
	exec(t, db, fixtureSQL+paymentsSQL)

	t.Run("conditional decrement does not oversell", func(t *testing.T) {
		assert.Equal(t, 3, execConcurrently(t, db, sellSQL, 1))
		assert.Zero(t, scanInt(t, db.QueryRow("SELECT stock FROM items WHERE id = 1")))
	})

	t.Run("one writer wins each version", func(t *testing.T) {
		for _, wantPrice := range []int{100, 95} {
			var price, version int
			require.NoError(t, db.QueryRow(readOfferSQL, 1).Scan(&price, &version))
			assert.Equal(t, wantPrice, price)
			assert.Equal(t, 1, execConcurrently(t, db, updateOfferSQL, 1, price-5, version))
		}
	})

	t.Run("one client makes the transition", func(t *testing.T) {
		assert.Equal(t, 1, execConcurrently(t, db, transitionSQL, 1))
	})

	t.Run("each request is credited once", func(t *testing.T) {
		assert.Equal(t, 1, execConcurrently(t, db, creditSQL, "request:1", 1, 50))
		assert.Equal(t, 1, execConcurrently(t, db, creditSQL, "request:2", 1, 7))
		assert.Equal(t, 157, scanInt(t, db.QueryRow("SELECT balance FROM accounts")))
	})

	t.Run("a payment to a missing account is not recorded", func(t *testing.T) {
		_, err := db.Exec(creditSQL, "request:3", 2, 50)
		assert.ErrorContains(t, err, "foreign key")
		assert.Zero(t, scanInt(t, db.QueryRow("SELECT count(*) FROM payments WHERE account = 2")))
	})

	t.Run("row lock blocks until the commit", func(t *testing.T) {
		holder, waiter := begin(t, db), begin(t, db)
		require.Equal(t, 3, scanInt(t, holder.QueryRow(lockItemSQL, 2)))

		exec(t, waiter, "SET LOCAL lock_timeout = '50ms'")
		_, err := waiter.Exec(lockItemSQL, 2)
		require.ErrorContains(t, err, "lock timeout")

		exec(t, holder, sellSQL, 2)
		require.NoError(t, holder.Commit())
		assert.Equal(t, 2, scanInt(t, db.QueryRow(lockItemSQL, 2)))
	})

	t.Run("workers claim different jobs", func(t *testing.T) {
		a, b := begin(t, db), begin(t, db)
		assert.Equal(t, 2, scanInt(t, a.QueryRow(claimJobSQL)))
		assert.Equal(t, 3, scanInt(t, b.QueryRow(claimJobSQL)))
		require.NoError(t, a.Rollback())
		assert.Equal(t, 2, scanInt(t, db.QueryRow(claimJobSQL)), "A's job is available again")
	})
}

// execConcurrently runs a statement from ten goroutines and returns the total of rows affected.
func execConcurrently(t *testing.T, db *sql.DB, query string, args ...any) int {
	t.Helper()
	var total atomic.Int64
	var wg sync.WaitGroup
	for range numClients {
		wg.Go(func() {
			result, err := db.Exec(query, args...)
			if !assert.NoError(t, err) {
				return
			}
			rows, err := result.RowsAffected()
			assert.NoError(t, err)
			total.Add(rows)
		})
	}
	wg.Wait()
	return int(total.Load())
}

func begin(t *testing.T, db *sql.DB) *sql.Tx {
	t.Helper()
	tx, err := db.Begin()
	require.NoError(t, err)
	t.Cleanup(func() { _ = tx.Rollback() })
	return tx
}

func scanInt(t *testing.T, row *sql.Row) int {
	t.Helper()
	var n int
	require.NoError(t, row.Scan(&n))
	return n
}
