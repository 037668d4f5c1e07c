package contract_test

import (
	"path"
	"testing"
	"time"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/testenv"
	"example.com/redislock/internal/lockcore"
	"example.com/redislock/internal/tests/contract"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// The chapters run the conformance suite in the simulator. This test confirms that every lock
// behaves the same against redis-server.
func TestContractOnRealRedis(t *testing.T) {
	// A rollback notices its closed client only after its backoff, which can outlast goleak's wait.
	t.Cleanup(func() { time.Sleep(lockcore.DefaultOptions().MaxBackoff) })

	for _, ch := range locks.Production {
		t.Run(path.Base(ch.Dir), func(t *testing.T) {
			t.Parallel()
			contract.RunOnRealRedis(t, ch)
		})
	}
}
