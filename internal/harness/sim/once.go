package sim

import (
	"sync"
	"testing"
)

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
