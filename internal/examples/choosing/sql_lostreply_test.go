package choosing

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/pgtest"
)

func TestSQLAfterALostReply(t *testing.T) {
	db := pgtest.Start(t)
	exec(t, db, fixtureSQL+paymentsSQL)

	t.Run("outside a transaction, a sale takes two items", func(t *testing.T) {
		exec(t, pgtest.LoseReply(t, db, "UPDATE 1"), sellSQL, 1)
		assert.Equal(t, 1, scanInt(t, db.QueryRow("SELECT stock FROM items WHERE id = 1")))
	})

	t.Run("outside a transaction, a write looks like a conflict", func(t *testing.T) {
		assert.Zero(t, exec(t, pgtest.LoseReply(t, db, "UPDATE 1"), updateOfferSQL, 1, 95, 12))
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
		exec(t, tx, sellSQL, 2)
		require.Error(t, tx.Commit())
		assert.Equal(t, 2, scanInt(t, db.QueryRow(stockSQL)), "committed despite the error")
	})

	t.Run("with a request ID, the resend is harmless", func(t *testing.T) {
		exec(t, pgtest.LoseReply(t, db, "UPDATE 1"), creditSQL, "request:1", 1, 50)
		assert.Equal(t, 150, scanInt(t, db.QueryRow("SELECT balance FROM accounts")))
	})
}
