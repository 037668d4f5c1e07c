package copylock

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo/repotest"
)

func TestFirstCopy(t *testing.T) {
	f := newFixture(t)
	f.write("LICENSE", "the user's licence")
	out := f.mustLift(Options{Package: "mine"})

	assert.Contains(t, f.read("lock.go"), "// Copied from example.com/redislock. "+
		"See redislock.sum and LICENSE.redislock.\n\n// Package mine is a lock.\npackage mine\n")
	assert.Contains(t, f.read("lock_test.go"),
		"package mine_test\n\nimport lock \"example.com/shop/internal/lock\"\n")
	assert.NoFileExists(t, f.path("scenarios_test.go"))
	assert.Equal(t, "MIT License\n", f.read("LICENSE.redislock"))
	assert.Equal(t, "the user's licence", f.read("LICENSE"))
	assert.Contains(t, out, "  go mod tidy\n  go test ./internal/lock/...\n")
}

func TestDefaultPackageName(t *testing.T) {
	f := newFixture(t)
	f.mustLift(Options{})
	assert.Equal(t, "three", gosource.PackageName(f.read("lock.go")))

	f.mustLift(Options{Force: true, Package: "mine"})
	f.mustLift(Options{Force: true})
	assert.Equal(t, "mine", gosource.PackageName(f.read("lock.go")), "an update keeps the name")
}

func TestInvalidOptions(t *testing.T) {
	f := newFixture(t)
	for want, opts := range map[string]Options{
		"make lift CH=04 DEST=":          {Lock: "03"},
		`no chapter "9"`:                 {Lock: "9", Dest: f.dest},
		"lock 02 is deliberately flawed": {Lock: "02", Dest: f.dest},
		"inside this repository":         {Lock: "03", Dest: f.repo.Path("~/shop/lock")},
		"could not be imported":          {Lock: "03", Dest: f.path("my lock")},
		"not a valid package name":       {Lock: "03", Dest: f.dest, Package: "my-lock"},
		`"lock_test" is not a valid`:     {Lock: "03", Dest: f.dest, Package: "lock_test"},
		"go mod vendor would delete":     {Lock: "03", Dest: f.path("../../vendor/lock")},
		"only WITH=monitor":              {Lock: "03", Dest: f.dest, With: "metrics"},
	} {
		assert.ErrorContains(t, Lift(f.repo, opts, io.Discard), want)
	}
	assert.NoDirExists(t, f.dest)
}

func TestDestinationBesideTheModule(t *testing.T) {
	f := newFixture(t)
	root := repotest.Dir(t, gosource.Files{"backend/go.mod": "module shop\n"})
	f.dest = filepath.Join(root, "internal", "lock")
	_, err := f.lift(Options{})
	require.ErrorContains(t, err, "is in no Go module")
	assert.NotContains(t, err.Error(), "mod init internal")
	assert.NoDirExists(t, f.dest)
}

func TestMonitorRefersToItsNewLocation(t *testing.T) {
	f := newFixture(t)
	f.mustLift(Options{With: "monitor"})
	for name, want := range map[string]string{
		"audit/main.go": `import "example.com/shop/internal/lock/monitor"`,
		"alerts.yml":    "https://example.com/redislock/internal/lock/monitor/incidents.md",
		"README.md": "a (`07-failover-demo/README.md`) [b](alerts.yml) " +
			"c (`07-failover-demo/monitor/hook_test.go`) [d](incidents.md#x)\n" +
			"go run ./internal/lock/monitor/audit\n\nCopied from",
		"incidents.md":   "[a](README.md#x) [b](#y) [c](https://redis.io)\n",
		"redis-setup.md": "[a](production.md#x) b (`docs/choosing.md`)\n",
		"production.md":  "[a](migrating.md)\n",
		"migrating.md":   "[a](redis-setup.md)\n",
	} {
		assert.Contains(t, f.read("monitor/"+name), want)
	}
	assert.NoFileExists(t, f.path("monitor/hook_test.go"))
}

func TestDestinationThatGoIgnoresIsRefused(t *testing.T) {
	for dir, refused := range map[string]bool{
		"_pkg/lock":          true,
		"internal/.lock":     true,
		"a/testdata/lock":    true,
		"a/vendor/lock":      true,
		"web/lock":           true,
		"a/generated/lock":   true,
		".":                  false,
		"my_pkg/lock":        false,
		"a/web/lock":         false,
		"website/lock":       false,
		"a/regenerated/lock": false,
	} {
		const goMod = "module shop\nignore ./web\nignore generated\n"
		// The directories above the module do not matter.
		root := filepath.Join(repotest.Dir(t, gosource.Files{"_work/go.mod": goMod}), "_work")
		f := newFixture(t)
		f.dest = filepath.Join(root, dir)
		_, err := f.lift(Options{})
		if !refused {
			assert.NoError(t, err, dir)
			continue
		}
		assert.ErrorContains(t, err, "\n  make lift CH=03 DEST="+quote(filepath.Join(root, "lock")), dir)
		assert.NoDirExists(t, f.dest)
		assert.Equal(t, goMod, repotest.ReadFile(t, filepath.Join(root, "go.mod")))
	}
}

// Such a copy builds if the module imports it.
func TestCopyInAnIgnoredDirectoryCanBeUpdated(t *testing.T) {
	f := newFixture(t)
	f.mustLift(Options{})
	moved := f.path("../_lock")
	require.NoError(t, os.Rename(f.dest, moved))
	f.dest = moved
	f.mustLift(force)
}

func TestFileThatWasNotCopiedIsNeverOverwritten(t *testing.T) {
	for _, name := range []string{"lock.go", "monitor/alerts.yml", manifestFile} {
		f := newFixture(t)
		f.write(name, "mine")
		message := f.refused("lift", Options{With: "monitor", Force: true, KeyPrefix: new("a:")})
		assert.Contains(t, message, filepath.Base(name))
		assert.Regexp(t, startsAgain, message)
	}
}

func TestClashesNeedForce(t *testing.T) {
	f := newFixture(t)
	f.write("a.go", "package lock\n\ntype Option string\n")
	f.write("b.go", "package other\n")
	f.write("tool.go", "//go:build ignore\n\npackage main\n")
	preview := f.refused("lift", Options{})
	assert.Contains(t, preview, "choose another DEST")
	for _, out := range []string{preview, f.mustLift(force)} {
		assert.Contains(t, out, "a.go and options.go both declare lock.Option")
		assert.Contains(t, out, "b.go is in package other, not lock")
		assert.NotContains(t, out, "tool.go")
	}
}

func TestFilesOutsideTheDestinationAreUntouched(t *testing.T) {
	f := newFixture(t)
	f.mustLift(Options{})
	f.write("../outside.go", "mine")
	f.write(manifestFile, f.read(manifestFile)+checksum("mine")+"  ../outside.go\n")
	assert.Contains(t, f.refused("lift", force), "damaged")
}

func TestSmokeTestSuitsItsLock(t *testing.T) {
	for lock, hasNodes := range map[string]bool{"05": false, "fair": false, "06": true, "07": true} {
		f := newRealFixture(t)
		f.mustLift(Options{Lock: lock})
		test := f.read(smokeFile)
		assert.Equal(t, hasNodes, strings.Contains(test, "New(nodes)"), lock)
		assert.Equal(t, hasNodes, strings.Contains(test, "report a refused connection"), lock)
	}
}
