package sim

// This file limits the time that tests spend on expensive searches.

import (
	"os"
	"strconv"
	"sync"
	"testing"
)

// LongRunSize scales the size of an optional, slow search by $REDISLOCK_LONG: it returns 0 if the
// variable is not set, size for 1, and a tenth of size for 0.1.
func LongRunSize(size int) int {
	scale, _ := strconv.ParseFloat(os.Getenv("REDISLOCK_LONG"), 64)
	return int(scale * float64(size))
}

var searchResults sync.Map // by test name

// Once caches the result of a deterministic search, so that -count does not repeat it. The cache
// key is the test's name: call Once at most once per test or subtest.
func Once[T any](t testing.TB, search func() T) T {
	t.Helper()
	if result, ok := searchResults.Load(t.Name()); ok {
		return result.(T)
	}
	result := search()
	searchResults.Store(t.Name(), result)
	return result
}
