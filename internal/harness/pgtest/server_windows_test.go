package pgtest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestStartSkipsEvenIfPostgresIsInstalled(t *testing.T) {
	bin := t.TempDir()
	for _, program := range []string{"initdb.exe", "postgres.exe"} {
		require.NoError(t, os.WriteFile(filepath.Join(bin, program), nil, 0o755))
	}
	t.Setenv("PATH", bin)
	t.Setenv("REDISLOCK_REQUIRE_POSTGRES", "")

	skipped := false
	t.Run("Start", func(t *testing.T) {
		defer func() { skipped = t.Skipped() }()
		Start(t)
	})
	assert.True(t, skipped)
}
