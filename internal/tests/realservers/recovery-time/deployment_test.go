package recovery_test

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
)

// A deployment stops a pod that holds locks. If the pod releases them on SIGTERM, the waiters
// acquire at once. Otherwise they wait until the keys expire.
func TestStoppedPodBlocksWaitersUnlessItUnlocks(t *testing.T) {
	forEachChapter(t, chapters(), inMemory, func(t *testing.T, f fixture) {
		for _, tc := range []struct {
			name    string
			signal  os.Signal
			unlocks bool
		}{
			{name: "SIGTERM and Unlock", signal: syscall.SIGTERM, unlocks: true},
			{name: "SIGTERM", signal: syscall.SIGTERM},
			{name: "SIGKILL", signal: os.Kill},
		} {
			t.Run(tc.name, func(t *testing.T) {
				t.Parallel()
				names := lockNames(tc.name+":", fewHolders)
				pod := f.startPod(t, names, tc.unlocks)
				wait := f.startWaiters(t, names, unlockOnce)
				expiries := f.expiries(t, names)

				stopped := slices.Repeat([]time.Time{time.Now()}, len(names))
				require.NoError(t, pod.Signal(tc.signal))
				acquired := wait()

				for i := range names {
					beforeExpiry := acquired[i].Before(expiries[i].Add(-50 * time.Millisecond))
					require.Equal(t, tc.unlocks, beforeExpiry, names[i])
				}
				t.Log("from the signal to the next holder:", summarize(stopped, acquired))
			})
		}
	})
}

// expiries returns the earliest time at which each lock can expire on any node.
func (f fixture) expiries(t *testing.T, names []string) []time.Time {
	expiries := slices.Repeat([]time.Time{time.Now().Add(ttl)}, len(names))
	for _, server := range f.servers {
		admin := server.Client(t)
		for i, name := range names {
			sent := time.Now()
			remaining := admin.PTTL(t.Context(), "lock:"+name).Val()
			if expiry := sent.Add(remaining); remaining > 0 && expiry.Before(expiries[i]) {
				expiries[i] = expiry
			}
		}
	}
	return expiries
}

// startPod starts a process and waits until it holds the named locks.
func (f fixture) startPod(t *testing.T, names []string, unlocks bool) *os.Process {
	var addrs []string
	for _, server := range f.servers {
		addrs = append(addrs, server.Addr())
	}
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(),
		podChapterEnv+"="+f.chapter.Number(),
		"POD_NODES="+strings.Join(addrs, ","),
		"POD_KEYS="+strings.Join(names, ","),
		"POD_UNLOCKS="+strconv.FormatBool(unlocks),
	)
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	_, err = redistest.Run(t, cmd)
	require.NoError(t, err)
	line, _ := bufio.NewReader(stdout).ReadString('\n')
	require.Equal(t, "ready\n", line)
	return cmd.Process
}

// runPod holds locks until SIGTERM. Unless POD_UNLOCKS is true, that signal kills it.
func runPod() error {
	stop := make(chan os.Signal, 1)
	if os.Getenv("POD_UNLOCKS") == "true" {
		signal.Notify(stop, syscall.SIGTERM)
	}
	var nodes []redis.UniversalClient
	for addr := range strings.SplitSeq(os.Getenv("POD_NODES"), ",") {
		nodes = append(nodes, redis.NewClient(&redis.Options{Addr: addr}))
	}
	ch, _ := locks.ByNumber(os.Getenv(podChapterEnv))
	locker := ch.New(locks.Options{RequestTimeout: time.Second}, nodes...)
	for name := range strings.SplitSeq(os.Getenv("POD_KEYS"), ",") {
		lock, err := locker.Lock(context.Background(), name, ttl)
		if err != nil {
			return err
		}
		defer lock.Unlock(context.Background())
	}
	fmt.Println("ready")
	<-stop
	return nil
}
