// Package reentrant_test tests how the nested acquisitions of lock 05 share one key, in the
// simulator. It also model-checks the chapter's protocol against flawed alternatives.
package reentrant_test

import (
	"testing"

	"example.com/redislock/internal/harness/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }
