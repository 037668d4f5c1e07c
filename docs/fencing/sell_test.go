package fencing_test

import (
	"context"
	"database/sql"
	"fmt"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/lib/pq"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	lock "example.com/redislock/07-failover-demo"
	"example.com/redislock/docs/fencing"
	"example.com/redislock/internal/harness/pgtest"
	"example.com/redislock/internal/tools/gotest"
)

// The page shows only this file.
func TestSellCompilesAlone(t *testing.T) {
	build := exec.Command("go", "build", gotest.QuickBuild, "-gcflags=-N -l", "sell.go")
	output, err := build.CombinedOutput()
	assert.NoError(t, err, "%s", output)
}

func TestTwentyBuyersForTenItems(t *testing.T) {
	s := newShop(t, startDatabase(t))
	s.setAmount(10)
	var sold atomic.Int32
	var wg sync.WaitGroup
	for buyer := range 20 {
		wg.Go(func() {
			err := s.sell(t.Context(), s.db, fmt.Sprint(buyer))
			if err == nil {
				sold.Add(1)
				return
			}
			assert.ErrorIs(t, err, fencing.ErrSoldOut)
		})
	}
	wg.Wait()
	assert.EqualValues(t, 10, sold.Load())
	assert.Len(t, s.buyers(), 10)
	assert.Zero(t, amountOf(t, s.db, s.item))
}

// The page's table: A stays paused until its lease has expired and B has sold an item.
func TestSellWhileTheHolderIsPaused(t *testing.T) {
	db := startDatabase(t)
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, step := range []struct {
		at                   string
		rowLocked, committed bool
	}{
		{at: "SET fence"},
		{at: "SELECT EXISTS"},
		{at: "BEGIN"},
		{at: "SET LOCAL"},
		{at: "SET amount"},
		{at: "INSERT", rowLocked: true},
		{at: "COMMIT", rowLocked: true},
		{at: "COMMIT", committed: true},
	} {
		// When A resumes, the watchdog may cancel its context before or after the next statement.
		for _, cancelled := range []bool{true, false} {
			test := func(t *testing.T) {
				s := newShop(t, db)
				pause, want := pgtest.PauseBefore, []string{"B"}
				if step.committed {
					pause, want = pgtest.PauseAfter, []string{"A", "B"}
				}
				ctxA, cancelA := context.WithCancel(t.Context())
				defer cancelA()
				resume := s.pauseA(ctxA, pause, step.at)
				require.Equal(t, step.rowLocked, s.isRowLocked())
				require.NoError(t, s.sell(t.Context(), db, "B"))

				if cancelled {
					cancelA()
				}
				err := resume()
				assert.ErrorIs(t, err, lock.ErrLost)
				if !cancelled && !step.rowLocked && !step.committed {
					assert.ErrorIs(t, err, fencing.ErrRejected)
				}
				s.assertSold(want...)

				require.NoError(t, s.sell(t.Context(), db, "A"), "A retries")
				s.assertSold("A", "B")
			}
			// In lower case, because the test's name is the item, which must not trigger the pause.
			name := strings.ToLower(fmt.Sprintf("%s,committed=%v,cancelled=%v",
				step.at, step.committed, cancelled))
			wg.Go(func() { t.Run(name, test) }) // Their waits overlap.
		}
	}
}

// A has lost its lock early, but its write was first. B's claim waits, and reads what A commits.
func TestSellResumesBeforeTheTimeout(t *testing.T) {
	s := newShop(t, startDatabase(t))
	resume := s.pauseA(t.Context(), pgtest.PauseBefore, "COMMIT")
	resultB := make(chan error, 1)
	go func() { resultB <- s.sell(t.Context(), s.db, "B") }()
	require.Eventually(t, func() bool {
		var waits bool
		err := s.db.QueryRow(`SELECT EXISTS (SELECT FROM pg_locks WHERE NOT granted)`).Scan(&waits)
		return err == nil && waits
	}, time.Minute, 5*time.Millisecond)

	assert.ErrorIs(t, resume(), lock.ErrLost)
	require.NoError(t, <-resultB)
	s.assertSold("A", "B")
}

func TestSell(t *testing.T) {
	db, ctx := startDatabase(t), t.Context()

	t.Run("the reply to the commit is lost", func(t *testing.T) {
		s := newShop(t, db)
		require.Error(t, s.sell(ctx, pgtest.LoseReply(t, db, "COMMIT"), "A"))
		require.NoError(t, s.sell(ctx, db, "A"))
		s.assertSold("A")
	})

	t.Run("a failed insert rolls back the stock", func(t *testing.T) {
		s := newShop(t, db)
		_, err := db.Exec(`INSERT INTO orders VALUES ($1, 'another item')`, s.item+" A")
		require.NoError(t, err)
		assert.ErrorContains(t, s.sell(ctx, db, "A"), "duplicate key")
		assert.False(t, s.isRowLocked())
		s.assertSold()
	})

	t.Run("the last item", func(t *testing.T) {
		s := newShop(t, db)
		s.setAmount(1)
		assert.NoError(t, s.sell(ctx, db, "A"))
		assert.ErrorIs(t, s.sell(ctx, db, "B"), fencing.ErrSoldOut)
		assert.NoError(t, s.sell(ctx, db, "A"), "a retry")
		assert.Zero(t, amountOf(t, db, s.item))
	})

	t.Run("a restock without the lock stays", func(t *testing.T) {
		s := newShop(t, db)
		restock := func() { s.setAmount(150) }
		require.NoError(t, s.sell(ctx, pgtest.PauseBefore(t, db, "BEGIN", restock), "A"))
		assert.EqualValues(t, 149, amountOf(t, db, s.item))
	})

	t.Run("two sales with the same fence do not oversell", func(t *testing.T) {
		s := newShop(t, db)
		s.setAmount(1)
		const ahead = "4000000000000000" // of the clock, so that the counter decides the fence
		counter := "fence:{lock:stock:" + s.item + "}"
		require.NoError(t, s.node.Set(counter, ahead))
		resume := s.pauseA(ctx, pgtest.PauseBefore, "BEGIN")
		require.NoError(t, s.node.Set(counter, ahead)) // Redis restarts from its snapshot.
		require.NoError(t, s.sell(ctx, db, "B"))
		assert.ErrorIs(t, resume(), fencing.ErrRejected)
		assert.Equal(t, []string{"B"}, s.buyers())
	})
}

// shop has one item, and its own Redis.
type shop struct {
	*testing.T
	db    *sql.DB
	item  string
	node  *miniredis.Miniredis
	nodes []redis.UniversalClient
}

func newShop(t *testing.T, db *sql.DB) shop {
	node := miniredis.RunT(t)
	rdb := redis.NewClient(&redis.Options{Addr: node.Addr()})
	t.Cleanup(func() { _ = rdb.Close() })
	return shop{t, db, addItem(t, db), node, []redis.UniversalClient{rdb}}
}

// sell retries only if Redis was too slow for the lock, as it can be on a busy machine.
func (s shop) sell(ctx context.Context, db *sql.DB, buyer string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		err := fencing.Sell(ctx, s.nodes, db, s.item, s.item+" "+buyer)
		if err == nil || !strings.HasPrefix(err.Error(), "no quorum") {
			return err
		}
	}
}

// pauseA starts A's sale, waits until it pauses at text, and expires its lease. The returned
// function resumes A and waits for its result.
func (s shop) pauseA(ctx context.Context,
	pause func(*testing.T, *sql.DB, string, func()) *sql.DB, text string) (resume func() error) {
	paused, resumed := make(chan struct{}), make(chan struct{})
	clientA := pause(s.T, s.db, text, func() {
		close(paused)
		select {
		case <-resumed:
		case <-s.Context().Done():
		}
	})

	result := make(chan error, 1)
	go func() { result <- s.sell(ctx, clientA, "A") }()
	select {
	case <-paused:
	case err := <-result:
		s.Fatalf("Sell never reached %q, and returned %v", text, err)
	}
	s.node.FastForward(time.Minute)
	return func() error {
		close(resumed)
		return <-result
	}
}

// assertSold checks that both tables have exactly these buyers' orders.
func (s shop) assertSold(buyers ...string) {
	s.Helper()
	assert.ElementsMatch(s, buyers, s.buyers())
	assert.EqualValues(s, 100-len(buyers), amountOf(s.T, s.db, s.item))
}

func (s shop) buyers() (buyers []string) {
	const query = `SELECT array_agg(split_part(id, ' ', 2)) FROM orders WHERE item = $1`
	require.NoError(s, s.db.QueryRow(query, s.item).Scan(pq.Array(&buyers)))
	return buyers
}

func (s shop) isRowLocked() (locked bool) {
	const query = `SELECT NOT EXISTS (SELECT FROM stock WHERE item = $1 FOR UPDATE SKIP LOCKED)`
	require.NoError(s, s.db.QueryRow(query, s.item).Scan(&locked))
	return locked
}

func (s shop) setAmount(amount int) {
	_, err := s.db.Exec(`UPDATE stock SET amount = $2 WHERE item = $1`, s.item, amount)
	require.NoError(s, err)
}
