package copylock

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// goModFile is the fixture's go.mod, relative to the copy.
const goModFile = "../../go.mod"

func TestMissingModulesAreRequired(t *testing.T) {
	f := newFixture(t)
	out := f.mustLift(Options{})
	assert.Equal(t, `module example.com/shop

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

func TestNextStepsSuitTheModule(t *testing.T) {
	f := newFixture(t)
	f.write(goModFile, "module example.com/shop\n\ngo 1.21.3\n")
	f.write("../../vendor/modules.txt", "")
	out := f.mustLift(Options{})
	assert.Contains(t, out, "needs Go 1.24: go mod tidy will raise your go line from 1.21.3")
	assert.Contains(t, out, "  go mod tidy\n  go mod vendor\n  go test ./internal/lock\n")
}
