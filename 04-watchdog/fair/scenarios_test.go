// This scenario runs in virtual time. To see its timelines:
//
//	go test -v ./04-watchdog/fair

package fair_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/story"
	"example.com/redislock/internal/harness/term"
)

func TestMain(m *testing.M) { story.Main(m) }

// A polling waiter is usually asleep when the lock is released, so a newcomer can acquire it
// first. The fair lock serves its waiters in FIFO order.
func TestNewcomerOvertakes(t *testing.T) {
	tests := []struct {
		lock locks.Chapter
		want string
	}{
		{locks.Production03, "A, C, B"},
		{locks.Production04, "A, C, B"},
		{locks.Fair, "A, B, C"},
	}
	var timelines []string
	for _, tt := range tests {
		t.Run(tt.lock.Dir, func(t *testing.T) {
			h := timeline.Run(t, func(w *sim.World) {
				w.AddNode("Redis")
				lockAndWorkUntil(w, tt.lock, "A", time.Minute)
				w.AdvanceTo(500 * time.Millisecond)
				lockAndWorkUntil(w, tt.lock, "B", 90*time.Second)
				w.AdvanceTo(time.Minute + time.Nanosecond) // before the next poll, whatever its jitter
				lockAndWorkUntil(w, tt.lock, "C", 2*time.Minute)
				w.AdvanceTo(4 * time.Minute)
			})
			dropPollsAndRenewals(h)
			// What follows the second acquisition depends on the jitter of the polls.
			text := timeline.RenderEvents(h.Until(61*time.Second), sim.Check(h), term.NoColour)
			require.Equal(t, tt.want, acquisitionOrder(h), text)
			timelines = append(timelines,
				fmt.Sprintf("── %s\n%s\norder: %s\n", tt.lock.Dir, text, acquisitionOrder(h)))
		})
	}
	story.Feature(t, "B waits for a minute. C arrives just after A's release and overtakes B.",
		strings.Join(timelines, "\n"))
}

// lockAndWorkUntil starts a client that waits for the lock and holds it until the given time.
func lockAndWorkUntil(w *sim.World, chapter locks.Chapter, client string, until time.Duration) {
	record := func(kind sim.Kind, text string) {
		w.Record(sim.Event{Kind: kind, Client: client, Key: "lock:order:1", Text: text})
	}
	c := w.AddClient(client, w.Nodes()[0])
	locker := chapter.New(locks.Options{}, c.Redis())
	c.Do(func() {
		record(sim.Call, "Lock")
		lock, err := locker.Lock(context.Background(), "order:1", 2*time.Minute)
		if !assert.NoError(w, err) {
			return
		}
		record(sim.Enter, "")
		time.Sleep(until - w.Now())
		record(sim.Leave, "")
		record(sim.Call, "Unlock")
		assert.NoError(w, lock.Unlock(context.Background()))
	})
}

func acquisitionOrder(h *sim.History) string {
	var clients []string
	for _, e := range h.Events {
		if e.Kind == sim.Enter {
			clients = append(clients, e.Client)
		}
	}
	return strings.Join(clients, ", ")
}

// dropPollsAndRenewals removes the commands that leave the key's owner unchanged, except for each
// client's first.
func dropPollsAndRenewals(h *sim.History) {
	seen := map[string]bool{}
	h.Events = slices.DeleteFunc(h.Events, func(e sim.Event) bool {
		if e.Kind != sim.Command {
			return false
		}
		drop := seen[e.Client] && e.Before == e.After
		seen[e.Client] = true
		return drop
	})
}
