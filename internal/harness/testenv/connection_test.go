package testenv

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
)

// INCR is not idempotent, so the counters show which command go-redis has resent after Redis
// executed it.
func TestBreakAtEachCommand(t *testing.T) {
	var results [][]string
	BreakAtEachCommand(t, func(trial Trial) {
		rdb := trial.Client.Redis()
		assert.NoError(trial, rdb.Incr(context.Background(), "a").Err())
		assert.NoError(trial, rdb.Incr(context.Background(), "b").Err())
		result := []string{trial.LostReply, trial.Node.Value("a"), trial.Node.Value("b")}
		results = append(results, result)
	})
	assert.Equal(t, [][]string{
		{"", "1", "1"},
		{"", "1", "1"},
		{"INCR", "2", "1"},
		{"", "1", "1"},
		{"INCR", "1", "2"},
	}, results)
}
