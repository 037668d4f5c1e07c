package fencing_test

import (
	"database/sql"
	"database/sql/driver"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/docs/fencing"
	"example.com/redislock/internal/harness/pgtest"
)

// A's lease has expired without A noticing, and B has acquired the lock.
const tokenA, tokenB = 1, 2

// The bug: if only writes check the token, two sales reduce the stock by one.
func TestFencingOnlyTheWriteLosesAnUpdate(t *testing.T) {
	db := startDatabase(t)
	item := addItem(t, db)
	write := func(token, amount int64) {
		const query = `UPDATE stock SET amount = $3, fence = $2 WHERE item = $1 AND fence <= $2`
		result, err := db.Exec(query, item, token, amount)
		require.NoError(t, err)
		rows, err := result.RowsAffected()
		require.NoError(t, err)
		require.EqualValues(t, 1, rows, "the write succeeds")
	}

	readByA := amountOf(t, db, item)
	readByB := amountOf(t, db, item)
	write(tokenA, readByA-1)
	write(tokenB, readByB-1)

	assert.EqualValues(t, 99, amountOf(t, db, item))
}

// The fix: once B has read the row, A's write is rejected, whether it comes before or after B's.
func TestStaleWriteIsRejected(t *testing.T) {
	db, ctx := startDatabase(t), t.Context()

	t.Run("A writes before B", func(t *testing.T) {
		item := addItem(t, db)
		readByA := claim(t, db, item, tokenA)
		readByB := claim(t, db, item, tokenB)
		assert.ErrorIs(t, fencing.Write(ctx, db, item, tokenA, readByA-5), fencing.ErrRejected)
		assert.NoError(t, fencing.Write(ctx, db, item, tokenB, readByB-1))
		assert.EqualValues(t, 99, amountOf(t, db, item))
	})

	t.Run("A writes after B", func(t *testing.T) {
		item := addItem(t, db)
		readByA := claim(t, db, item, tokenA)
		readByB := claim(t, db, item, tokenB)
		assert.NoError(t, fencing.Write(ctx, db, item, tokenB, readByB-1))
		assert.ErrorIs(t, fencing.Write(ctx, db, item, tokenA, readByA-5), fencing.ErrRejected)
		assert.EqualValues(t, 99, amountOf(t, db, item))
	})
}

// If Write resent its statement and succeeded, the original could arrive after the holder's next
// write, and undo it.
func TestWriteIsNotResent(t *testing.T) {
	db := startDatabase(t)
	item := addItem(t, db)
	readByA := claim(t, db, item, tokenA)

	err := fencing.Write(t.Context(), pgtest.LoseReply(t, db, "UPDATE 1"), item, tokenA, readByA-1)

	assert.ErrorIs(t, err, driver.ErrBadConn)
	assert.EqualValues(t, 99, amountOf(t, db, item), "the write is stored despite the error")
}

func TestClaimAndWrite(t *testing.T) {
	db, ctx := startDatabase(t), t.Context()

	t.Run("a holder can read and write repeatedly", func(t *testing.T) {
		item := addItem(t, db)
		for range 2 {
			require.NoError(t, fencing.Write(ctx, db, item, tokenA, claim(t, db, item, tokenA)-1))
		}
		assert.EqualValues(t, 98, claim(t, db, item, tokenB))
	})

	t.Run("a stale holder cannot claim the row back", func(t *testing.T) {
		item := addItem(t, db)
		claim(t, db, item, tokenB)
		_, err := fencing.Claim(ctx, db, item, tokenA)
		assert.ErrorIs(t, err, fencing.ErrRejected)
	})

	t.Run("invalid calls change nothing", func(t *testing.T) {
		item := addItem(t, db)
		assert.ErrorIs(t, fencing.Write(ctx, db, item, tokenA, 7), fencing.ErrRejected, "no claim")
		assert.ErrorContains(t, fencing.Write(ctx, db, item, 0, 7), "not positive")
		_, err := fencing.Claim(ctx, db, item, 0)
		assert.ErrorContains(t, err, "not positive")
		_, err = fencing.Claim(ctx, db, "no such item", tokenA)
		assert.ErrorIs(t, err, fencing.ErrRejected)
		assert.EqualValues(t, 100, amountOf(t, db, item))
	})

	t.Run("concurrent holders lose no update", func(t *testing.T) {
		item := addItem(t, db)
		var tokens, sold atomic.Int64
		sell := func(token int64) error {
			amount, err := fencing.Claim(ctx, db, item, token)
			if err != nil {
				return err
			}
			return fencing.Write(ctx, db, item, token, amount-1)
		}
		var wg sync.WaitGroup
		for range 4 {
			wg.Go(func() {
				for range 25 {
					if err := sell(tokens.Add(1)); err != nil {
						assert.ErrorIs(t, err, fencing.ErrRejected)
						continue
					}
					sold.Add(1)
				}
			})
		}
		wg.Wait()
		assert.Positive(t, sold.Load())
		assert.Equal(t, 100-sold.Load(), amountOf(t, db, item))
	})
}

func startDatabase(t *testing.T) *sql.DB {
	t.Helper()
	db := pgtest.Start(t)
	_, err := db.Exec(fencing.Schema + fencing.OrdersSchema)
	require.NoError(t, err)
	return db
}

// addItem stocks 100 units of an item that is named after the test.
func addItem(t *testing.T, db *sql.DB) string {
	t.Helper()
	_, err := db.Exec(`INSERT INTO stock (item, amount) VALUES ($1, 100)`, t.Name())
	require.NoError(t, err)
	return t.Name()
}

func claim(t *testing.T, db *sql.DB, item string, token int64) int64 {
	t.Helper()
	amount, err := fencing.Claim(t.Context(), db, item, token)
	require.NoError(t, err)
	return amount
}

func amountOf(t *testing.T, db *sql.DB, item string) (amount int64) {
	t.Helper()
	require.NoError(t, db.QueryRow(`SELECT amount FROM stock WHERE item = $1`, item).Scan(&amount))
	return amount
}
