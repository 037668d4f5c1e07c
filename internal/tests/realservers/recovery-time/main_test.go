// Package recovery_test measures how deployments, failovers and restarts delay many holders and
// waiters on real servers. With -v it prints the measured delays.
//
// By default it runs the locks of chapters 04 and 06 with 20 holders. With REDISLOCK_LONG=1 it runs
// those of chapters 03 to 07, with 200 holders in the planned failover and the restart with data.
package recovery_test

import (
	"fmt"
	"os"
	"testing"
)

// podChapterEnv is set for the child process that plays an application's pod in deployment_test.go.
// Its value is the number of the chapter whose lock the pod uses.
const podChapterEnv = "POD_LOCK"

// TestMain runs the tests, or the pod if this binary was started as one.
func TestMain(m *testing.M) {
	if os.Getenv(podChapterEnv) == "" {
		os.Exit(m.Run())
	}
	if err := runPod(); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}
