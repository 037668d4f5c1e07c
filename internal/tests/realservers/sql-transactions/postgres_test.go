// Package transactions_test verifies on PostgreSQL what docs/around says about the order of a lock
// and a transaction.
package transactions_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/lib/pq"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/harness/pgtest"
)

// schema is one way to read the stock and record a sale. $1 is the stock that the buyer read.
type schema struct{ name, read, write string }

var schemas = []schema{
	{
		name:  "stock in a row",
		read:  "SELECT stock FROM items",
		write: "UPDATE items SET stock = $1 - 1",
	},
	{
		name:  "orders counted",
		read:  "SELECT 1 - count(*) FROM orders",
		write: "INSERT INTO orders SELECT $1",
	},
	{
		name:  "condition in the write",
		read:  "SELECT stock FROM items",
		write: "UPDATE items SET stock = stock - 1 WHERE stock > 0 AND $1 > 0",
	},
}

// interleavings are the orders of A's and B's steps. All of them preserve mutual exclusion.
var interleavings = map[string]func(a, b *buyer){
	"the right order": func(a, b *buyer) {
		a.do(lock, begin, read, write, commit, unlock)
		b.do(lock, begin, read, write, commit, unlock)
	},
	"unlock before commit": func(a, b *buyer) {
		a.do(lock, begin, read, write, unlock)
		b.do(lock, begin, read)
		a.do(commit)
		b.do(write, commit, unlock)
	},
	"begin before lock": func(a, b *buyer) {
		b.do(begin)
		a.do(lock, begin, read, write, commit, unlock)
		b.do(lock, read, write, commit, unlock)
	},
	"begin and query before lock": func(a, b *buyer) {
		b.do(begin, queryCustomer)
		a.do(lock, begin, read, write, commit, unlock)
		b.do(lock, read, write, commit, unlock)
	},
	"begin and read before lock": func(a, b *buyer) {
		b.do(begin, read)
		a.do(lock, begin, read, write, commit, unlock)
		b.do(lock, write, commit, unlock)
	},
	"read before lock": func(a, b *buyer) {
		b.do(read)
		a.do(lock, begin, read, write, commit, unlock)
		b.do(lock, begin, write, commit, unlock)
	},
}

const readCommitted, repeatableRead = sql.LevelReadCommitted, sql.LevelRepeatableRead

// Whether the last item is sold twice depends on the interleaving, the isolation level and the
// schema.
// Covers U1, U2 in docs/faults.md.
func TestOrderOfLockAndTransaction(t *testing.T) {
	db := pgtest.Start(t)
	_, err := db.Exec("CREATE TABLE items (stock int); CREATE TABLE orders (item int)")
	require.NoError(t, err)
	_, err = db.Exec("CREATE TABLE customers (name text)")
	require.NoError(t, err)
	rdb := redis.NewClient(&redis.Options{Addr: miniredis.RunT(t).Addr()})
	defer func() { require.NoError(t, rdb.Close()) }()

	const once, twice, aborted = "sold once", "sold twice", "sold once, and B gets an error"
	for _, c := range []struct {
		order string
		level sql.IsolationLevel
		want  [3]string // one for each schema
	}{
		{"the right order", readCommitted, [3]string{once, once, once}},
		{"the right order", repeatableRead, [3]string{once, once, once}},
		{"unlock before commit", readCommitted, [3]string{twice, twice, once}},
		{"unlock before commit", repeatableRead, [3]string{aborted, twice, aborted}},
		{"begin before lock", readCommitted, [3]string{once, once, once}},
		{"begin before lock", repeatableRead, [3]string{once, once, once}},
		{"begin and query before lock", readCommitted, [3]string{once, once, once}},
		{"begin and query before lock", repeatableRead, [3]string{aborted, twice, aborted}},
		{"begin and read before lock", readCommitted, [3]string{twice, twice, once}},
		{"begin and read before lock", repeatableRead, [3]string{aborted, twice, aborted}},
		{"read before lock", readCommitted, [3]string{twice, twice, once}},
		{"read before lock", repeatableRead, [3]string{twice, twice, once}},
	} {
		for i, want := range c.want {
			t.Run(fmt.Sprintf("%s, %s, %s", c.order, c.level, schemas[i].name), func(t *testing.T) {
				_, err := db.Exec("TRUNCATE items, orders; INSERT INTO items VALUES (1)")
				require.NoError(t, err)
				newBuyer := func() *buyer {
					locker := watchdog.New(rdb)
					return &buyer{t: t, db: db, locker: locker, schema: schemas[i], level: c.level}
				}
				a, b := newBuyer(), newBuyer()
				interleavings[c.order](a, b)
				require.True(t, a.bought)
				got := once
				switch {
				case b.bought:
					got = twice
				case b.aborted:
					got = aborted
				}
				require.Equal(t, want, got)
			})
		}
	}
}

// buyer wants to buy one item.
type buyer struct {
	t       *testing.T
	db      *sql.DB
	locker  *watchdog.Locker
	schema  schema
	level   sql.IsolationLevel
	lock    *watchdog.Lock
	tx      *sql.Tx
	stock   int
	written bool
	bought  bool
	aborted bool // by a serialization failure
}

type step func(ctx context.Context, b *buyer) error

func (b *buyer) do(steps ...step) {
	b.t.Helper()
	for _, step := range steps {
		err := step(b.t.Context(), b)
		if !b.aborted {
			require.NoError(b.t, err)
		}
	}
}

func lock(ctx context.Context, b *buyer) (err error) {
	b.lock, err = b.locker.TryLock(ctx, "item:7", 30*time.Second)
	return err
}

func unlock(ctx context.Context, b *buyer) error { return b.lock.Unlock(ctx) }

func begin(ctx context.Context, b *buyer) (err error) {
	b.tx, err = b.db.BeginTx(ctx, &sql.TxOptions{Isolation: b.level})
	return err
}

// queryCustomer reads an unrelated table. A transaction's first query takes its snapshot.
func queryCustomer(ctx context.Context, b *buyer) error {
	_, err := b.tx.ExecContext(ctx, "SELECT name FROM customers")
	return err
}

func read(ctx context.Context, b *buyer) error {
	if b.tx == nil {
		return b.db.QueryRowContext(ctx, b.schema.read).Scan(&b.stock)
	}
	return b.tx.QueryRowContext(ctx, b.schema.read).Scan(&b.stock)
}

func write(ctx context.Context, b *buyer) error {
	if b.stock < 1 {
		return nil // sold out
	}
	result, err := b.tx.ExecContext(ctx, b.schema.write, b.stock)
	if err != nil {
		var pqErr *pq.Error
		b.aborted = errors.As(err, &pqErr) && pqErr.Code == "40001" // serialization_failure
		return err
	}
	rows, err := result.RowsAffected()
	b.written = rows == 1
	return err
}

func commit(_ context.Context, b *buyer) error {
	if b.aborted {
		return b.tx.Rollback()
	}
	err := b.tx.Commit()
	b.bought = b.written && err == nil
	return err
}
