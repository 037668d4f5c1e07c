package contract

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
)

func TestFixtureDetectsViolations(t *testing.T) {
	violations := map[string]func(t *fixture){
		"was changed or deleted": func(t *fixture) {
			t.newClient("A").mustAcquire(key)
			t.server.Set(redisKey, "intruder", ttl)
		},
		"later than the key's expiry": func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			t.server.Set(redisKey, lock.value, time.Second)
		},
		"was left behind": func(t *fixture) {
			t.newClient("A").mustLockAndUnlock(ctx)
			t.server.Set(redisKey, "orphan", ttl)
		},
		"want ErrNotHeld, got ErrExpired+ErrNotHeld": func(t *fixture) {
			assertErrorIsOnly(t, t.ErrExpired, t.ErrNotHeld)
		},
		"want another error, got nil": func(t *fixture) { // instead of waiting for its own lock
			assertAcquireFails(t, t.newClient("A"), key, ttl)
		},
		"require stops the case": func(t *fixture) {
			require.Fail(t, "require stops the case")
			assert.Fail(t, "not reached")
		},
	}
	for want, run := range violations {
		t.Run(want, func(t *testing.T) {
			result := simulate(t, locks.Production04, testCase{run: run})
			require.Len(t, result.failures, 1)
			assert.Contains(t, result.failures[0], want)
		})
	}
}

func TestCaseThatFailsOnceOnARealServerFails(t *testing.T) {
	runs := 0
	failsOnce := testCase{run: func(t *fixture) {
		runs++
		assert.NotEqual(t, 1, runs, "two holders")
	}}
	result := runOnServer(t, locks.Production04, failsOnce, redistest.Start(t))
	assert.True(t, result.failed())
	assert.Equal(t, 1, runs)
}
