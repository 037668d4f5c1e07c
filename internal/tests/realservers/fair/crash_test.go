package fair_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/harness/redistest"
)

const workerTTL = time.Second

// A killed waiter is dropped when its queue entry expires, and the next waiter then acquires.
func TestKilledWaiterIsDroppedFromTheQueue(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	admin := server.Client(t)
	held := mustLock(t, fair.New(server.Client(t)))
	first := startWorker(t, server, maxBackoff)
	awaitQueueLength(t, admin, 1)
	second := startWaiter(t, fair.New(server.Client(t)))
	awaitQueueLength(t, admin, 2)

	first.Crash()

	require.Less(t, handOff(t, held, second), entryTTL+maxBackoff+slack)
	require.Zero(t, countQueues(admin))
}

// Eight processes contend while they are killed or paused at random points. Mutual exclusion
// holds, no live waiter is overtaken, and the others make progress.
func TestRandomKillsKeepExclusionAndOrder(t *testing.T) {
	redistest.NeedVersion(t, "6.2", "the workers' SET PXAT and GETDEL")
	t.Parallel()
	const backoff = workerTTL / 5 // a queue entry then lasts a little longer than the lock
	server := redistest.Start(t)
	admin := server.Client(t)
	stopChecker := startOrderChecker(t, server)
	var workers [8]*redistest.Process
	for i := range workers {
		workers[i] = startWorker(t, server, backoff)
	}

	for round := range 30 {
		if round%5 == 0 {
			awaitTurns(t, admin, 20) // or most faults would hit a queue that is already blocked
		}
		time.Sleep(rand.N(100 * time.Millisecond))
		i := rand.N(len(workers))
		if rand.N(3) == 0 {
			workers[i].Hang()
			time.Sleep(rand.N(workerTTL * 3 / 2))
			workers[i].Resume()
			continue
		}
		workers[i].Crash()
		workers[i] = startWorker(t, server, backoff)
	}
	awaitTurns(t, admin, 100)
	for _, worker := range workers {
		worker.Crash()
	}

	order := stopChecker()
	assert.Empty(t, admin.Get(ctx, "overlaps").Val())
	assert.Empty(t, order.violations)
	assert.Positive(t, order.checked, "the checker recognized no waiters")
}

// awaitTurns waits until the workers have entered the critical section n more times.
func awaitTurns(t *testing.T, admin *redis.Client, n int) {
	t.Helper()
	before, _ := admin.Get(ctx, "turns").Int()
	require.Eventually(t, func() bool {
		turns, _ := admin.Get(ctx, "turns").Int()
		return turns >= before+n
	}, waitTimeout, pollInterval, "the workers make no progress")
}

// startWorker runs runWorker in a new process (see TestMain).
func startWorker(t *testing.T, server *redistest.Server, backoff time.Duration) *redistest.Process {
	t.Helper()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(),
		"FAIR_WORKER="+server.Addr(),
		"FAIR_MAX_BACKOFF="+backoff.String(),
	)
	process, err := redistest.Run(t, cmd)
	require.NoError(t, err)
	return process
}

// runWorker acquires the lock repeatedly until it is killed. Each call of Lock has its own holder
// name, by which the order checker recognizes it.
func runWorker(addr, backoff string) {
	longest, err := time.ParseDuration(backoff)
	if err != nil {
		panic(err)
	}
	backoffOption := fair.WithBackoff(10*time.Millisecond, longest)
	rdb := redis.NewClient(&redis.Options{Addr: addr})
	for call := range 1_000_000 {
		name := fmt.Sprintf("call-%d-%d", os.Getpid(), call)
		locker := fair.New(rdb, fair.WithHolder(name), backoffOption)
		lock, err := locker.Lock(ctx, lockName, workerTTL)
		if err != nil {
			continue
		}
		// A paused holder may meet its successor, but its context must be cancelled by then.
		overlap := criticalSection(rdb, lock, name)
		if overlap && lock.Context().Err() == nil {
			rdb.Incr(ctx, "overlaps")
		}
		_ = lock.Unlock(ctx)
	}
}

// criticalSection sets a marker while it works, and reports whether it saw another holder's. The
// marker expires with the lease, so a killed or paused holder leaves none for its successor.
func criticalSection(rdb *redis.Client, lock *fair.Lock, name string) (overlap bool) {
	err := rdb.Do(ctx, "set", "marker", name, "nx", "pxat", lock.Until().UnixMilli()).Err()
	if err != nil {
		return errors.Is(err, redis.Nil)
	}
	rdb.Incr(ctx, "turns")
	time.Sleep(rand.N(3 * time.Millisecond))
	marker := rdb.GetDel(ctx, "marker").Val()
	return marker != name && marker != ""
}
