// Package lifting shows how an application uses and tests a copied lock. See docs/lifting.md and
// docs/production.md.
package lifting

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"time"

	lock "example.com/redislock/04-watchdog/production"
)

var errBusy = errors.New("the order is being processed, try again later")

var errOverlap = errors.New("another client may have processed the order concurrently")

// withOrderLock runs work under an order's lock, and reports whether the work finished. If it did,
// err is nil or matches errOverlap.
func withOrderLock(
	ctx context.Context, locker *lock.Locker, work func(context.Context) error,
) (finished bool, err error) {
	var started bool
	err = locker.Do(ctx, "order:1", 30*time.Second, func(ctx context.Context) error {
		started = true
		err := work(ctx)
		finished = err == nil
		return err
	})
	switch {
	case errors.Is(err, lock.ErrLockLost), errors.Is(err, lock.ErrNotHeld):
		return finished, fmt.Errorf("%w: %w", errOverlap, err)
	case finished && errors.Is(err, lock.ErrReleaseUnconfirmed):
		slog.Warn("the work is done, but the lock may have been lost", "error", err)
		return true, nil
	case finished && err != nil:
		slog.Warn("release failed, the lock will expire", "error", err)
		return true, nil
	case !started && errors.Is(err, lock.ErrNotAcquired):
		return false, fmt.Errorf("%w: %w", errBusy, err)
	default:
		return finished, err // nil, the work's error, or a Redis failure before the work started
	}
}

// logged adds logging to a critical section: locker.Do(ctx, name, ttl, logged(work)).
func logged(work func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		held := lock.FromContext(ctx)
		log := slog.With("lock", held.Key(), "token", held.Token())
		log.Info("lock acquired")
		defer log.Info("releasing lock")
		stop := context.AfterFunc(ctx, func() {
			log.Warn("work cancelled", "cause", context.Cause(ctx))
		})
		defer stop()
		return work(ctx)
	}
}

// ship creates an order's parcel unless it exists. The caller must hold the order's lock.
func ship(ctx context.Context, db *sql.DB) error {
	// Losing the lock cancels ctx, which rolls back unless the commit has begun.
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback() // no effect after Commit

	var parcels int
	err = tx.QueryRowContext(ctx, "SELECT count(*) FROM parcels WHERE order_id = 1").Scan(&parcels)
	if err != nil {
		return err
	}
	if parcels > 0 {
		return nil // an earlier holder has shipped the order
	}
	if _, err := tx.ExecContext(ctx, "INSERT INTO parcels (order_id) VALUES (1)"); err != nil {
		return err
	}
	return tx.Commit() // before the lock is released
}
