package redlock_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock/production"
)

func TestReadConfigRejectsDuplicateAndOversizedInput(t *testing.T) {
	tests := map[string]struct{ input, want string }{
		"duplicate":  {`{"nodes": ["a:1"], "nodes": ["b:1"]}`, `duplicate field "nodes"`},
		"other case": {`{"nodes": ["a:1"], "Nodes": ["b:1"]}`, `duplicate field "nodes"`},
		"too large":  {`{"nodes": ["a:1"]}` + strings.Repeat(" ", 1<<20), "larger than 1 MiB"},
		"long name":  {`{"` + strings.Repeat("x", 10_000) + `": 1}`, "unknown field"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			_, err := redlock.ReadConfig(strings.NewReader(tt.input))
			require.ErrorContains(t, err, tt.want)
			assert.Less(t, len(err.Error()), 300)
		})
	}
}
