package choosing

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// Timeouts and retries give hold times a long tail, which a TTL derived from p99 does not cover.
func TestTTLFromMeasuredHolds(t *testing.T) {
	holds := syntheticHoldTimes()
	quantile := func(q float64) time.Duration {
		return holds[int(q*float64(len(holds)-1))].Round(100 * time.Millisecond)
	}
	overruns := func(ttl time.Duration) int {
		first, _ := slices.BinarySearch(holds, ttl)
		return len(holds) - first
	}
	report := func(rule string, ttl time.Duration) {
		fmt.Fprintf(t.Output(), "%-10s TTL %-6v exceeded %d times\n", rule, ttl, overruns(ttl))
	}

	p99, p999 := quantile(0.99), quantile(0.999)
	fmt.Fprintf(t.Output(), "%d runs: median %v, p99 %v, p99.9 %v, max %v\n",
		len(holds), quantile(0.5), p99, p999, quantile(1))
	report("p99", p99)
	report("1.5 x p99", p99*3/2)
	report("3 x p99.9", p999*3)

	assert.Greater(t, overruns(p99*3/2), 100)
	assert.Zero(t, overruns(p999*3))
}

// syntheticHoldTimes returns sorted log-normal durations around one second. One run in 300 also
// hits a five-second timeout, up to three times.
func syntheticHoldTimes() []time.Duration {
	rng := rand.New(rand.NewPCG(1, 2))
	holds := make([]time.Duration, 100_000)
	for i := range holds {
		holds[i] = time.Duration(math.Exp(rng.NormFloat64()*0.4) * float64(time.Second))
		if rng.IntN(300) == 0 {
			holds[i] += time.Duration(1+rng.IntN(3)) * 5 * time.Second
		}
	}
	slices.Sort(holds)
	return holds
}
