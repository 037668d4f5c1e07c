package fencing_test

import (
	"context"
	"database/sql"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lib/pq"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/docs/fencing"
	"example.com/redislock/internal/harness/pgtest"
)

// A pauses before one of Sell's statements, and stays paused until B has sold an item.
func TestSellWhileTheHolderIsPaused(t *testing.T) {
	db := startDatabase(t)
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, step := range []struct {
		before    string
		rowLocked bool
	}{
		{before: "SET fence"},
		{before: "SELECT EXISTS"},
		{before: "BEGIN"},
		{before: "SET LOCAL"},
		{before: "SET amount"},
		{before: "INSERT", rowLocked: true},
		{before: "COMMIT", rowLocked: true},
	} {
		test := func(t *testing.T) {
			item := addItem(t, db)
			resume := pauseSell(t, db, item, step.before)
			require.Equal(t, step.rowLocked, isRowLocked(t, db, item))

			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			require.NoError(t, fencing.Sell(ctx, db, item, item+" B", tokenB))

			if step.rowLocked {
				assert.Error(t, resume(), "PostgreSQL has ended A's session")
			} else {
				assert.ErrorIs(t, resume(), fencing.ErrRejected)
			}
			assertSold(t, db, item, "B")

			require.NoError(t, fencing.Sell(ctx, db, item, item+" A", tokenB+1), "A starts over")
			assertSold(t, db, item, "A", "B")
		}
		// In lower case, because the test's name is the item, which must not trigger the pause.
		name := strings.ToLower(step.before)
		wg.Go(func() { t.Run(name, test) }) // Their waits overlap.
	}
}

// A's lease has expired, but its write was first. B's claim waits, and reads what A commits.
func TestSellResumesBeforeTheTimeout(t *testing.T) {
	db := startDatabase(t)
	item := addItem(t, db)
	resume := pauseSell(t, db, item, "COMMIT")
	resultB := make(chan error, 1)
	go func() { resultB <- fencing.Sell(t.Context(), db, item, item+" B", tokenB) }()
	require.Eventually(t, func() bool {
		var waits bool
		err := db.QueryRow(`SELECT EXISTS (SELECT FROM pg_locks WHERE NOT granted)`).Scan(&waits)
		return err == nil && waits
	}, time.Minute, 5*time.Millisecond)

	require.NoError(t, resume())
	require.NoError(t, <-resultB)
	assertSold(t, db, item, "A", "B")
}

func TestSell(t *testing.T) {
	db, ctx := startDatabase(t), t.Context()

	t.Run("the reply to the commit is lost", func(t *testing.T) {
		item := addItem(t, db)
		clientA := pgtest.LoseReply(t, db, "COMMIT")
		require.Error(t, fencing.Sell(ctx, clientA, item, item+" A", tokenA))
		require.NoError(t, fencing.Sell(ctx, db, item, item+" A", tokenB))
		assertSold(t, db, item, "A")
	})

	t.Run("a failed insert rolls back the stock", func(t *testing.T) {
		item := addItem(t, db)
		_, err := db.Exec(`INSERT INTO orders VALUES ('used', 'another item')`)
		require.NoError(t, err)
		assert.ErrorContains(t, fencing.Sell(ctx, db, item, "used", tokenA), "duplicate key")
		assert.False(t, isRowLocked(t, db, item))
		assertSold(t, db, item)
	})

	t.Run("the last item", func(t *testing.T) {
		item := addItem(t, db)
		claim(t, db, item, 1)
		require.NoError(t, fencing.Write(ctx, db, item, 1, 1))
		assert.NoError(t, fencing.Sell(ctx, db, item, item+" A", 2))
		assert.ErrorIs(t, fencing.Sell(ctx, db, item, item+" B", 3), fencing.ErrSoldOut)
		assert.NoError(t, fencing.Sell(ctx, db, item, item+" A", 4), "a retry")
		assert.Zero(t, amountOf(t, db, item))
	})
}

// assertSold checks that both tables have exactly these buyers' orders.
func assertSold(t *testing.T, db *sql.DB, item string, buyers ...string) {
	t.Helper()
	const query = `SELECT array_agg(right(id, 1)) FROM orders WHERE item = $1`
	var recorded []string
	require.NoError(t, db.QueryRow(query, item).Scan(pq.Array(&recorded)))
	assert.ElementsMatch(t, buyers, recorded)
	assert.EqualValues(t, 100-len(buyers), amountOf(t, db, item))
}

func isRowLocked(t *testing.T, db *sql.DB, item string) bool {
	t.Helper()
	const query = `SELECT NOT EXISTS (SELECT FROM stock WHERE item = $1 FOR UPDATE SKIP LOCKED)`
	var locked bool
	require.NoError(t, db.QueryRow(query, item).Scan(&locked))
	return locked
}

// pauseSell starts A's Sell, and returns when it is about to send a statement that contains text.
// The returned function resumes it and waits for its result.
func pauseSell(t *testing.T, db *sql.DB, item, text string) (resume func() error) {
	paused, resumed := make(chan struct{}), make(chan struct{})
	clientA := pgtest.PauseBefore(t, db, text, func() {
		close(paused)
		select {
		case <-resumed:
		case <-t.Context().Done():
		}
	})

	result := make(chan error, 1)
	go func() { result <- fencing.Sell(context.Background(), clientA, item, item+" A", tokenA) }()
	select {
	case <-paused:
	case err := <-result:
		t.Fatalf("Sell never sent %q, and returned %v", text, err)
	}
	return func() error {
		close(resumed)
		return <-result
	}
}
