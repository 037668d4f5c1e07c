package choosing

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/testenv"
)

func TestNightlyJobRunsOnce(t *testing.T) {
	server := miniredis.RunT(t)
	rdb := connect(t, server.Addr())
	runs := 0
	trigger := func(date string, result error) error {
		return runNightly(ctx, rdb, "report", date, func(context.Context) error {
			runs++
			return result
		})
	}

	for range 3 {
		require.NoError(t, trigger("2026-12-18", nil))
	}
	require.Equal(t, 1, runs)

	errKilled := errors.New("killed")
	require.ErrorIs(t, trigger("2026-12-19", errKilled), errKilled)
	require.NoError(t, trigger("2026-12-19", nil))
	require.Equal(t, 2, runs, "no retry while the claim is valid")

	server.FastForward(time.Hour)
	require.NoError(t, trigger("2026-12-19", nil))
	require.Equal(t, 3, runs, "an expired claim is retried")

	server.FastForward(time.Hour)
	require.NoError(t, trigger("2026-12-19", nil))
	require.Equal(t, 3, runs, "a completed run is not repeated")
}

func TestNightlyJobsDoNotExcludeEachOther(t *testing.T) {
	server := miniredis.RunT(t)
	rdb := connect(t, server.Addr())
	for _, date := range []string{"2026-12-18", "2026-12-19", "2026-12-20"} {
		var ran []string
		for range 3 { // pods
			for _, name := range []string{"report", "invoices"} {
				require.NoError(t, runNightly(ctx, rdb, name, date, func(context.Context) error {
					ran = append(ran, name)
					return nil
				}))
			}
		}
		assert.Equal(t, []string{"report", "invoices"}, ran, date)
		server.CheckGet(t, "report:nightly:"+date, "done")
		server.FastForward(24 * time.Hour)
	}
}

// An application is likely to name its own data after the job and the date, too.
func TestNightlyJobLeavesTheApplicationsKeyAlone(t *testing.T) {
	const date, key = "2026-12-18", "invoices:2026-12-18"
	server := miniredis.RunT(t)
	rdb := connect(t, server.Addr())
	job := func(ctx context.Context) error { return rdb.Set(ctx, key, "result", 0).Err() }

	t.Run("the key exists before the job", func(t *testing.T) {
		server.FlushAll()
		require.NoError(t, server.Set(key, "17"))
		require.NoError(t, runNightly(ctx, rdb, "invoices", date, job))
		server.CheckGet(t, key, "result")
	})
	t.Run("the job creates the key", func(t *testing.T) {
		server.FlushAll()
		require.NoError(t, runNightly(ctx, rdb, "invoices", date, job))
		server.CheckGet(t, key, "result")
		assert.Zero(t, server.TTL(key))
	})
}

func TestNightlyJobFinishesDuringShutdown(t *testing.T) {
	server := miniredis.RunT(t)
	rdb := connect(t, server.Addr())
	processCtx, shutDown := context.WithCancel(ctx)
	runs := 0
	job := func(context.Context) error {
		shutDown()
		runs++
		return nil
	}

	require.NoError(t, runNightly(processCtx, rdb, "report", "2026-12-18", job))
	server.FastForward(time.Hour)
	require.NoError(t, runNightly(ctx, rdb, "report", "2026-12-18", job))
	require.Equal(t, 1, runs)
}

func TestNightlyJobOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		runs := 0
		job := func(context.Context) error {
			runs++
			return nil
		}
		assert.NoError(trial, runNightly(ctx, trial.Client.Redis(), "report", "2026-12-18", job))
		assert.Equal(trial, 1, runs)
		assert.Equal(trial, "done", trial.Node.Value("report:nightly:2026-12-18"))
	})
}
