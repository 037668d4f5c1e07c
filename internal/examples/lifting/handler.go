package lifting

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"github.com/redis/go-redis/v9"

	lock "example.com/redislock/04-watchdog"
)

// withSeatLock reports whether the work finished. If it did, err can only be lock.ErrLost.
func withSeatLock(
	ctx context.Context, rdb *redis.Client, work func(context.Context) error,
) (finished bool, err error) {
	waitCtx, stopWaiting := context.WithTimeout(ctx, 2*time.Second)
	defer stopWaiting()
	lease, err := lock.WaitForLock(waitCtx, rdb, "seat:12A", 30*time.Second)
	if err != nil {
		return false, err
	}
	workCtx, stopWork := context.WithTimeout(ctx, 15*time.Second)
	defer stopWork()
	err = lease.Run(workCtx, func(ctx context.Context) error {
		err := work(ctx)
		finished = err == nil
		return err
	})
	return finished, err
}

func bookingHandler(rdb *redis.Client, book func(context.Context) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		finished, err := withSeatLock(r.Context(), rdb, book)
		if errors.Is(err, lock.ErrLost) {
			slog.Error("lock lost", "finished", finished, "error", err)
		}
		switch {
		case finished: // The booking is committed, whatever happened to the lock.
			w.WriteHeader(http.StatusCreated)
		case errors.Is(err, lock.ErrBusy):
			http.Error(w, "the seat is busy, try again", http.StatusServiceUnavailable)
		default:
			slog.Warn("booking failed", "error", err)
			http.Error(w, "the booking could not be confirmed", http.StatusInternalServerError)
		}
	}
}
