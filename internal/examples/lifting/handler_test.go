package lifting

import (
	"context"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/testenv"
)

const seatKey = "lock:seat:12A"

// post sends one request to the handler, and returns its status and what it has logged.
func post(rdb *redis.Client, book workFunc) (status int, logged string) {
	var output strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&output)
	response := httptest.NewRecorder()
	bookingHandler(rdb, book)(response, httptest.NewRequest(http.MethodPost, "/book", nil))
	return response.Code, output.String()
}

func TestHandlerTellsFinishedWorkFromUnfinished(t *testing.T) {
	noFault := func(*sim.Node) {}
	loseKey := func(node *sim.Node) { node.Delete(seatKey) }
	fail := func(context.Context) error { return assert.AnError }
	tests := []struct {
		name       string
		fault      func(*sim.Node) // at the start of the work
		work       workFunc
		wantStatus int
		wantAlert  string
	}{
		{"success", noFault, workFor(time.Second), 201, ""},
		{"the work fails", noFault, fail, 500, ""},
		{"the work times out", noFault, workFor(time.Minute), 500, ""},
		{"a loss, and the work finishes", loseKey, workFor(time.Second), 201, "finished=true"},
		{"a loss, and the work stops", loseKey, workFor(time.Minute), 500, "finished=false"},
		{"the release fails", (*sim.Node).Crash, workFor(time.Second), 201, "finished=true"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			simulate(t, func(w *sim.World, node *sim.Node, rdb *redis.Client) {
				status, logged := post(rdb, func(ctx context.Context) error {
					tt.fault(node)
					return tt.work(ctx)
				})
				assert.Equal(w, tt.wantStatus, status)
				if tt.wantAlert == "" {
					assert.NotContains(w, logged, "ERROR")
					assert.Empty(w, node.Value(seatKey))
				} else {
					assert.Contains(w, logged, "ERROR lock lost "+tt.wantAlert)
				}
			})
		})
	}
}

func TestHandlerDoesNotBookWithoutTheLock(t *testing.T) {
	simulate(t, func(w *sim.World, node *sim.Node, rdb *redis.Client) {
		node.Set(seatKey, "B", time.Hour)
		status, _ := post(rdb, mustNotRun(w))
		assert.Equal(w, http.StatusServiceUnavailable, status)

		node.FailCommands("ERR out of order")
		status, logged := post(rdb, mustNotRun(w))
		assert.Equal(w, http.StatusInternalServerError, status)
		assert.Contains(w, logged, "out of order")
	})
}

func TestHandlerOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		bookings := 0
		status, _ := post(trial.Client.Redis().(*redis.Client), func(context.Context) error {
			bookings++
			return nil
		})
		assert.Equal(trial, http.StatusCreated, status)
		assert.Equal(trial, 1, bookings)
		assert.Empty(trial, trial.Node.Value(seatKey))
	})
}
