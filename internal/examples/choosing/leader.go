package choosing

import (
	"context"
	"log"
	"time"

	watchdog "example.com/redislock/04-watchdog/production"
)

// lead campaigns until ctx is cancelled, and runs work whenever this process is the leader.
// Losing the leadership cancels work's context.
// Give each job its own name, because only one process leads under a name.
func lead(
	ctx context.Context, locker *watchdog.Locker, name string, work func(context.Context) error,
) {
	for ctx.Err() == nil {
		err := locker.Do(ctx, name, 15*time.Second, work)
		log.Printf("not the leader for %q: %v", name, err)
		// Pause for longer than a standby's backoff, or a leader that keeps failing is re-elected.
		select {
		case <-ctx.Done():
		case <-time.After(6 * time.Second):
		}
	}
}
