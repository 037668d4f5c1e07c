package copylock

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// goModFile is the fixture's go.mod, relative to the copy.
const goModFile = "../../go.mod"

func TestMissingModulesAreRequired(t *testing.T) {
	f := newFixture(t)
	out := f.mustLift(Options{})
	assert.Equal(t, `module example.com/shop

go 1.24

require (
	github.com/alicebob/miniredis/v2 v2.38.0
	github.com/redis/go-redis/v9 v9.22.0
	github.com/stretchr/testify v1.11.1
)
`, f.read(goModFile))
	assert.Contains(t, out, "  added github.com/stretchr/testify v1.11.1 (tests only)\n")
}

func TestOnlyWhatIsTooOldIsUpgraded(t *testing.T) {
	f := newFixture(t)
	f.write(goModFile, `// Our shop.
module example.com/shop

go 1.24

require (
	github.com/redis/go-redis/v9 v9.5.1
	github.com/stretchr/testify v1.8.4
)

require (
	go.uber.org/atomic v1.11.0 // indirect
	golang.org/x/sys v0.30.0 // indirect
)

replace golang.org/x/sys => ../sys
`)
	out := f.mustLift(Options{})
	assert.Equal(t, `// Our shop.
module example.com/shop

go 1.24

require (
	github.com/alicebob/miniredis/v2 v2.38.0
	github.com/redis/go-redis/v9 v9.19.0
	github.com/stretchr/testify v1.8.4
)

require (
	go.uber.org/atomic v1.11.0 // indirect
	golang.org/x/sys v0.30.0 // indirect
)

replace golang.org/x/sys => ../sys
`, f.read(goModFile))
	assert.Contains(t, out, "  upgraded github.com/redis/go-redis/v9 v9.5.1 => v9.19.0\n")
}

func TestSufficientGoModIsUntouched(t *testing.T) {
	const goMod = `module   example.com/shop
go 1.26.0
require github.com/stretchr/testify v1.11.1
require github.com/stretchr/testify v1.3.0 // left by a merge; Go uses the later version
require github.com/redis/go-redis/v9 v9.24.1
require github.com/alicebob/miniredis/v2 v2.38.0
`
	f := newFixture(t)
	f.write(goModFile, goMod)
	assert.NotContains(t, f.mustLift(Options{}), "go.mod")
	assert.Equal(t, goMod, f.read(goModFile))
}

func TestRefusedCopyLeavesGoModAlone(t *testing.T) {
	f := newFixture(t)
	f.write("lock.go", "mine")
	_, err := f.lift(Options{})
	assert.ErrorContains(t, err, "Nothing was changed")
	assert.Equal(t, "module example.com/shop\n", f.read(goModFile))
}

func TestOnlyTheMonitorNeedsPrometheus(t *testing.T) {
	f := newFixture(t)
	f.mustLift(Options{})
	assert.NotContains(t, f.read(goModFile), "prometheus")
	f.mustLift(Options{With: "monitor", Force: true})
	assert.Contains(t, f.read(goModFile), "github.com/prometheus/client_golang v1.23.2")
}

func TestGoLineDecidesTheGoRedisToAdd(t *testing.T) {
	for _, tc := range []struct{ before, after, goRedis string }{
		{"1.21.3", "1.24", "v9.22.0"},
		{"1.24", "1.24", "v9.22.0"},
		{"1.25.4", "1.25.4", "v9.22.0"},
		{"1.26", "1.26.0", "v9.24.1"}, // To the go command, 1.26 is older than 1.26.0.
		{"1.26.8", "1.26.8", "v9.24.1"},
	} {
		f := newFixture(t)
		f.write(goModFile, "module example.com/shop\n\ngo "+tc.before+"\n")
		out := f.mustLift(Options{})
		assert.Contains(t, f.read(goModFile), "\ngo "+tc.after+"\n")
		assert.Contains(t, f.read(goModFile), "go-redis/v9 "+tc.goRedis)
		reported := strings.Contains(out, "raised the go line to "+tc.after+"\n")
		assert.Equal(t, tc.before != tc.after, reported, out)
	}
}

func TestGoRedisThatMixesUpRepliesIsReported(t *testing.T) {
	for version, affected := range map[string]bool{
		"v9.5.1":  true, // It is upgraded to v9.19.0.
		"v9.23.0": true,
		"v9.24.0": false,
	} {
		f := newFixture(t)
		f.write(goModFile, "module shop\nrequire github.com/redis/go-redis/v9 "+version)
		out := f.mustLift(Options{})
		assert.Equal(t, affected, strings.Contains(out, "On Redis Cloud"), out)
	}
}

func TestGoRedisThatMayBeOverriddenIsReported(t *testing.T) {
	for file, text := range map[string]string{
		goModFile:       "module shop\nreplace github.com/redis/go-redis/v9 => ../fork",
		"../../go.work": "use .\nuse ./other\n",
	} {
		f := newFixture(t)
		f.write(file, text)
		assert.Contains(t, f.mustLift(Options{}), "go list -m github.com/redis/go-redis/v9")
	}
}
