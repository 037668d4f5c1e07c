package choosing

import (
	"crypto/rand"
	"database/sql"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/pgtest"
)

// Two consumers receive the same message, which adds one item to the stock of 3.
func TestQueueOffset(t *testing.T) {
	const (
		offsetsSQL = `CREATE TABLE offsets (
			topic text, partition_id int, last_offset bigint, PRIMARY KEY (topic, partition_id))`
		restockSQL = "UPDATE items SET stock = stock + 1 WHERE id = $1"
		stockSQL   = "SELECT stock FROM items WHERE id = $1"
	)
	db := pgtest.Start(t)
	exec(t, db, fixtureSQL+offsetsSQL)

	t.Run("bug: both read the offset before either writes it", func(t *testing.T) {
		exec(t, db, "INSERT INTO offsets VALUES ('read first', 0, 6)")
		a, b := begin(t, db), begin(t, db)
		require.Less(t, scanInt(t, a.QueryRow("SELECT last_offset FROM offsets")), 7)
		require.Less(t, scanInt(t, b.QueryRow("SELECT last_offset FROM offsets")), 7)
		for _, tx := range []*sql.Tx{a, b} {
			exec(t, tx, "UPDATE offsets SET last_offset = 7")
			exec(t, tx, restockSQL, 1)
			require.NoError(t, tx.Commit())
		}
		assert.Equal(t, 5, scanInt(t, db.QueryRow(stockSQL, 1)), "applied twice")
	})

	t.Run("fix: the second consumer waits, and skips the message", func(t *testing.T) {
		for offset := range 2 { // The first message finds no row.
			a, b := begin(t, db), begin(t, db)
			require.Equal(t, 1, exec(t, a, raiseOffsetSQL, "restocks", 0, offset))
			outcomeB := execBlocked(t, db, b, raiseOffsetSQL, "restocks", 0, offset)
			exec(t, a, restockSQL, 2)
			require.NoError(t, a.Commit())
			require.Equal(t, outcome{rows: 0}, <-outcomeB)
			require.NoError(t, b.Rollback())
		}
		assert.Zero(t, exec(t, db, raiseOffsetSQL, "restocks", 0, 0), "an older message")
		assert.Equal(t, 5, scanInt(t, db.QueryRow(stockSQL, 2)), "two messages, each applied once")
	})

	t.Run("a retry applies the message unless it was committed", func(t *testing.T) {
		a, b := begin(t, db), begin(t, pgtest.LoseReply(t, db, "COMMIT"))
		require.Equal(t, 1, exec(t, a, raiseOffsetSQL, "restocks", 1, 0))
		outcomeB := execBlocked(t, db, b, raiseOffsetSQL, "restocks", 1, 0)
		require.NoError(t, a.Rollback())
		require.Equal(t, outcome{rows: 1}, <-outcomeB)
		require.Error(t, b.Commit(), "the reply is lost")
		assert.Zero(t, exec(t, db, raiseOffsetSQL, "restocks", 1, 0))
	})
}

// Two clients each add 5 to the stock of an item that has no row yet.
func TestRowLockOnAMissingRow(t *testing.T) {
	const (
		createSQL = "INSERT INTO items VALUES ($1, 0) ON CONFLICT DO NOTHING"
		storeSQL  = "INSERT INTO items VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET stock = $2"
	)
	db := pgtest.Start(t)
	exec(t, db, "CREATE TABLE items (id int PRIMARY KEY, stock int)")

	t.Run("bug: nothing blocks, and an update is lost", func(t *testing.T) {
		a, b := begin(t, db), begin(t, db)
		require.Zero(t, exec(t, a, lockItemSQL, 1), "no row, so A assumes a stock of 0")
		require.Zero(t, exec(t, b, lockItemSQL, 1), "and so does B")
		for _, tx := range []*sql.Tx{a, b} {
			exec(t, tx, storeSQL, 1, 0+5)
			require.NoError(t, tx.Commit())
		}
		assert.Equal(t, 5, scanInt(t, db.QueryRow(lockItemSQL, 1)))
	})

	t.Run("fix: insert the row first", func(t *testing.T) {
		a, b := begin(t, db), begin(t, db)
		exec(t, a, createSQL, 2)
		stock := scanInt(t, a.QueryRow(lockItemSQL, 2))
		outcomeB := execBlocked(t, db, b, createSQL, 2)
		exec(t, a, storeSQL, 2, stock+5)
		require.NoError(t, a.Commit())

		require.Equal(t, outcome{rows: 0}, <-outcomeB)
		stock = scanInt(t, b.QueryRow(lockItemSQL, 2))
		exec(t, b, storeSQL, 2, stock+5)
		require.NoError(t, b.Commit())
		assert.Equal(t, 10, scanInt(t, db.QueryRow(lockItemSQL, 2)))
	})
}

// Inserting a payment acquires a shared lock on the account that it references.
func TestRowLockAndForeignKey(t *testing.T) {
	const (
		recordSQL = "INSERT INTO payments VALUES ($1, 1, 50) ON CONFLICT DO NOTHING"
		lockSQL   = "SELECT balance FROM accounts WHERE id = 1 FOR UPDATE"
	)
	db := pgtest.Start(t)
	exec(t, db, fixtureSQL+paymentsSQL)

	t.Run("bug: inserting first deadlocks", func(t *testing.T) {
		a, b := begin(t, db), begin(t, db)
		exec(t, a, recordSQL, "request:1")
		exec(t, b, recordSQL, "request:2")
		outcomeA := execBlocked(t, db, a, lockSQL)
		_, err := b.Exec(lockSQL)
		assert.ErrorContains(t, errors.Join(err, (<-outcomeA).err), "deadlock detected")
	})

	t.Run("fix: lock first", func(t *testing.T) {
		a, b := begin(t, db), begin(t, db)
		exec(t, a, lockSQL)
		outcomeB := execBlocked(t, db, b, lockSQL)
		exec(t, a, recordSQL, "request:1")
		require.NoError(t, a.Commit())

		require.Equal(t, outcome{rows: 1}, <-outcomeB)
		exec(t, b, recordSQL, "request:2")
		require.NoError(t, b.Commit())
		assert.Equal(t, 2, scanInt(t, db.QueryRow("SELECT count(*) FROM payments")))
	})
}

// A recovery job reassigns a slow worker's step. That worker then fails, and its successor succeeds.
func TestSlowStepIsALease(t *testing.T) {
	const (
		stepsSQL = `CREATE TABLE steps (
			id int PRIMARY KEY, state text, started_at timestamptz(3), token text)`
		startSQL    = "INSERT INTO steps VALUES ($1, 'running', $2, $3)"
		reassignSQL = `UPDATE steps SET started_at = $2, token = $3
			WHERE id = $1 AND state = 'running' AND started_at < $2::timestamptz - interval '1 hour'`
		finishSQL       = "UPDATE steps SET state = $2 WHERE id = $1 AND state = 'running'"
		finishIfMineSQL = finishSQL + " AND token = $3"
	)
	db := pgtest.Start(t)
	exec(t, db, stepsSQL)
	slowStart := time.UnixMicro(1_800_000_000_123_456) // more precise than the column
	successorStart := slowStart.Add(2 * time.Hour)
	slowToken, successorToken := rand.Text(), rand.Text()

	t.Run("bug: the state does not identify the worker", func(t *testing.T) {
		exec(t, db, startSQL, 1, slowStart, slowToken)
		require.Equal(t, 1, exec(t, db, reassignSQL, 1, successorStart, successorToken))
		assert.Equal(t, 1, exec(t, db, finishSQL, 1, "failed"), "the stale write is accepted")
		assert.Zero(t, exec(t, db, finishSQL, 1, "done"), "the successor's is rejected")
	})

	t.Run("bug: a rounded start time rejects its own worker", func(t *testing.T) {
		exec(t, db, startSQL, 2, slowStart, slowToken)
		assert.Zero(t, exec(t, db, finishSQL+" AND started_at = $3", 2, "done", slowStart))
	})

	t.Run("fix: a random token identifies the worker", func(t *testing.T) {
		exec(t, db, startSQL, 3, slowStart, slowToken)
		recovery, rival := begin(t, db), begin(t, db)
		require.Equal(t, 1, exec(t, recovery, reassignSQL, 3, successorStart, successorToken))
		rivalOutcome := execBlocked(t, db, rival, reassignSQL, 3, successorStart, rand.Text())
		require.NoError(t, recovery.Commit())
		require.Equal(t, outcome{rows: 0}, <-rivalOutcome, "a second recovery job")
		require.NoError(t, rival.Commit())

		assert.Zero(t, exec(t, db, finishIfMineSQL, 3, "failed", slowToken))
		assert.Equal(t, 1, exec(t, db, finishIfMineSQL, 3, "done", successorToken))
		assert.Zero(t, exec(t, db, finishIfMineSQL, 3, "done", successorToken), "a retry")
	})
}

// execer is a *sql.DB or a *sql.Tx.
type execer interface {
	Exec(query string, args ...any) (sql.Result, error)
}

// exec runs a statement and returns the number of rows that it changed or selected.
func exec(t *testing.T, db execer, query string, args ...any) int {
	t.Helper()
	result, err := db.Exec(query, args...)
	require.NoError(t, err)
	rows, err := result.RowsAffected()
	require.NoError(t, err)
	return int(rows)
}

type outcome struct {
	rows int64
	err  error
}

// execBlocked starts a statement in tx, and returns once PostgreSQL reports that it is waiting for
// a lock. The channel delivers its outcome.
func execBlocked(t *testing.T, db *sql.DB, tx *sql.Tx, query string, args ...any) <-chan outcome {
	t.Helper()
	done := make(chan outcome, 1)
	go func() {
		result, err := tx.ExecContext(t.Context(), query, args...)
		if err != nil {
			done <- outcome{err: err}
			return
		}
		rows, err := result.RowsAffected()
		done <- outcome{rows, err}
	}()
	require.Eventually(t, func() bool {
		var blocked bool
		err := db.QueryRow("SELECT count(*) > 0 FROM pg_locks WHERE NOT granted").Scan(&blocked)
		return err == nil && blocked
	}, 20*time.Second, 10*time.Millisecond, "the statement did not block")
	return done
}
