package choosing

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/pgtest"
)

func TestSQLAfterALostReply(t *testing.T) {
	db := pgtest.Start(t)
	_, err := db.Exec(fixtureSQL + paymentsSQL)
	require.NoError(t, err)

	t.Run("outside a transaction, a sale takes two items", func(t *testing.T) {
		_, err := pgtest.LoseReply(t, db, "UPDATE 1").Exec(sellSQL, 1)
		require.NoError(t, err)
		assert.Equal(t, 1, scanInt(t, db.QueryRow("SELECT stock FROM items WHERE id = 1")))
	})

	t.Run("outside a transaction, a write looks like a conflict", func(t *testing.T) {
		result, err := pgtest.LoseReply(t, db, "UPDATE 1").Exec(updateOfferSQL, 1, 95, 12)
		require.NoError(t, err)
		rows, err := result.RowsAffected()
		require.NoError(t, err)
		assert.Zero(t, rows)
		assert.Equal(t, 95, scanInt(t, db.QueryRow("SELECT price FROM offers")))
	})

	t.Run("in a transaction, nothing is resent", func(t *testing.T) {
		const stockSQL = "SELECT stock FROM items WHERE id = 2"
		tx := begin(t, pgtest.LoseReply(t, db, "UPDATE 1"))
		_, err := tx.Exec(sellSQL, 2)
		require.Error(t, err)
		require.Error(t, tx.Commit())
		assert.Equal(t, 3, scanInt(t, db.QueryRow(stockSQL)))

		tx = begin(t, pgtest.LoseReply(t, db, "COMMIT"))
		_, err = tx.Exec(sellSQL, 2)
		require.NoError(t, err)
		require.Error(t, tx.Commit())
		assert.Equal(t, 2, scanInt(t, db.QueryRow(stockSQL)), "committed despite the error")
	})

	t.Run("with a request ID, the resend is harmless", func(t *testing.T) {
		_, err := pgtest.LoseReply(t, db, "UPDATE 1").Exec(creditSQL, "request:1", 1, 50)
		require.NoError(t, err)
		assert.Equal(t, 150, scanInt(t, db.QueryRow("SELECT balance FROM accounts")))
	})
}
