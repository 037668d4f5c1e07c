package copylock

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo/repotest"
)

func TestCommandsSuitTheModule(t *testing.T) {
	for name, tc := range map[string]struct {
		files gosource.Files
		want  string
	}{
		"vendored": {
			gosource.Files{"shop/vendor/modules.txt": ""},
			"  go mod tidy\n  go mod vendor\n  go test ./lock/...\n",
		},
		"missing from the workspace": {
			gosource.Files{"go.work": "go 1.24\nuse ./other\n", "shop/vendor/modules.txt": ""},
			"  export GOWORK=off\n  go mod tidy\n  go mod vendor\n  go test ./lock/...\n",
		},
		"in a vendored workspace": {
			gosource.Files{"go.work": "go 1.22\nuse ./shop\n", "vendor/modules.txt": ""},
			"  go mod tidy -e\n  go work use\n  go work vendor\n  go test ./lock/...\n",
		},
		"vendored, in a workspace": {
			gosource.Files{"go.work": "go 1.24\nuse ./shop\n", "shop/vendor/modules.txt": ""},
			"  go mod tidy -e\n  go work use\n  GOWORK=off go mod vendor\n  go test ./lock/...\n",
		},
	} {
		root := repotest.Dir(t, gosource.Files{"shop/go.mod": "module shop\n"})
		require.NoError(t, tc.files.Write(root))
		f := newFixture(t)
		f.dest = filepath.Join(root, "shop", "lock")
		assert.Contains(t, f.mustLift(Options{}), ":\n\n"+tc.want, name)
	}
}
