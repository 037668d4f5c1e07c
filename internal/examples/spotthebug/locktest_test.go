package spotthebug

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/docs/locktest"
)

// Each exercise's function is built into a small lock. The named scenario must fail with the bug
// and pass with the fix.
func TestLocktestDiagnosesExercises(t *testing.T) {
	correct := withAcquire(setNX)
	reentryByOwner := withReentry((*manager).tryLockAs) // fixes exercise 13, and is exercise 14
	scenarios := scenarioNames(t, correct)
	for _, test := range []struct {
		exercise int
		scenario string
		bug, fix locktest.Adapter
	}{
		{1, "CrashDuringAcquire", withAcquire(acquireLock), correct},
		{3, "MutualExclusion", withNoRetries(lockWithRetries), withNoRetries(lockWithRetriesFixed)},
		{4, "MutualExclusion", withTwoCallers(lockOrderForBatch), withTwoCallers(lockOrderFixed)},
		{6, "TokenReuse", withSharedMutex(), correct},
		{7, "CancelledBeforeRelease", withHandler(handle), withHandler(handleFixed)},
		{8, "LateExtend", withExtend(extendBlindly), withExtend(extendUntilFixed)},
		{9, "ExtendWithNegativeTTL", withExtend(extendUntil), withExtend(extendUntilFixed)},
		{10, "SlowReply", withDeadline(leaseUntil), withDeadline(leaseUntilFixed)},
		{11, "LostKey", withRenewals(keepAliveSilently), withRenewals(keepAliveFixed)},
		{11, "PartitionedHolder", withRenewals(keepAliveSilently), withRenewals(keepAliveFixed)},
		{12, "WatchdogReuse", withWatchdogs(sharedWatchdogs), withWatchdogs(separateWatchdogs)},
		{13, "Reentry", withReentry(tryLockWithoutOwner), reentryByOwner},
		{14, "LateReentry", reentryByOwner, withReentry((*manager).tryLockFixed)},
		{17, "PartitionedHolder", withValidity(validity), withValidity(validityFixed)},
		{23, "CrashDuringAcquire", withOnePermit(), correct},
		{26, "MutualExclusion", withAcquire(ignoreResult), correct},
	} {
		t.Run(fmt.Sprint(test.exercise, "_", test.scenario), func(t *testing.T) {
			bug := runOnly(t, test.bug, test.scenario, scenarios)
			assert.Equal(t, locktest.Failed, bug.Status)
			t.Log("\n" + bug.Report)
			fix := runOnly(t, test.fix, test.scenario, scenarios)
			assert.Equal(t, locktest.Passed, fix.Status, fix.Report)
		})
	}
}

// Exercise 2 never acquires the lock, so no scenario can run.
func TestLocktestRejectsWaitOfZero(t *testing.T) {
	noWait := func(ctx context.Context, rdb *redis.Client, key, token string) (bool, error) {
		return tryFor(ctx, rdb, key, token, 0)
	}
	_, err := locktest.Run(t, withAcquire(noWait))
	assert.ErrorContains(t, err, "cannot acquire a lock that should be free")
}

func scenarioNames(t *testing.T, lock locktest.Adapter) []string {
	results, err := locktest.Run(t, lock)
	require.NoError(t, err)
	var names []string
	for _, result := range results {
		names = append(names, result.Scenario)
	}
	return names
}

// runOnly skips all scenarios but the named one and the first. If a lock fails the first, locktest
// runs no other, so a lock that is broken outright can pass for neither the bug nor the fix.
func runOnly(t *testing.T, lock locktest.Adapter, name string, all []string) locktest.Result {
	t.Helper()
	i := slices.Index(all, name)
	require.NotEqual(t, -1, i, "there is no scenario %s", name)
	lock.Skip = slices.DeleteFunc(slices.Clone(all[1:]), func(s string) bool { return s == name })
	results, err := locktest.Run(t, lock)
	require.NoError(t, err)
	return results[i]
}
