// Package recovery_test measures how planned outages affect many holders and waiters on real
// servers. With -v it prints the measured delays.
//
// By default it runs locks 04 and 06 with 20 holders. With REDISLOCK_LONG=1 it runs locks 03 to
// 07, with 200 holders in the outages that must not lose a lock.
package recovery_test

import (
	"fmt"
	"os"
	"testing"
)

// TestStoppedPodBlocksWaitersUnlessItUnlocks runs this test binary again, as the pod.
func TestMain(m *testing.M) {
	if os.Getenv("POD_LOCK") == "" {
		os.Exit(m.Run())
	}
	if err := runPod(); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}
