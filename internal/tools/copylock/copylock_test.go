package copylock

import (
	"cmp"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/repo/repotest"
)

// fixture is a repository with a chapter 03, and a module to copy it into.
type fixture struct {
	t    *testing.T
	repo *repo.Repo
	dest string
}

const miniatureOptions = `package three

type Option int

func defaultOptions() any { return options{keyPrefix: "lock:", retries: 1} }
`

func newFixture(t *testing.T) *fixture {
	r := repotest.New(t, gosource.Files{
		"LICENSE":          "MIT License\n",
		"CHANGELOG.md":     miniatureChangelog,
		"03-three/lock.go": "package three\n",
		"03-three/production/lock.go": "// Package three is a lock.\npackage three\n\n" +
			"func New(nodes []int) {}\n",
		"03-three/production/options.go": miniatureOptions,
		"03-three/production/lock_test.go": "package three_test\n\n" +
			"import \"example.com/redislock/03-three/production\"\n",
		"03-three/production/scenarios_test.go": "package three_test\n",

		settingsFile: "package production\n\nfunc ConfigureRedlockNode() { opts.DialerRetries = 7 }\n",

		monitorDir + "/hook_test.go": "package monitor\n",
		monitorDir + "/audit/main.go": "package main\n\n" +
			"import \"example.com/redislock/07-failover-demo/monitor\"\n",
		monitorDir + "/alerts.yml": "url: https://example.com/redislock/docs/incidents.md\n",
		monitorDir + "/README.md": "[a](../README.md) [b](alerts.yml) [c](hook_test.go) " +
			"[d](../../docs/incidents.md#x)\n<!-- not run -->\ngo run ./" + monitorDir + "/audit\n",
		"docs/incidents.md": "[a](../" + monitorDir + "/README.md#x) " +
			"[b](#y) [c](https://redis.io)\n",
		"docs/redis-setup.md": "[a](production.md#x) [b](choosing.md#y)\n",
		"docs/production.md":  "[a](migrating.md)\n",
		"docs/migrating.md":   "[a](redis-setup.md)\n",
	})
	module := repotest.Dir(t, gosource.Files{"go.mod": "module example.com/shop\n"})
	return &fixture{t: t, repo: r, dest: filepath.Join(module, "internal", "lock")}
}

// newRealFixture has the real repository in place of the miniature.
func newRealFixture(t *testing.T) *fixture {
	f := newFixture(t)
	f.repo = repotest.Real(t)
	return f
}

// lift copies a production lock, by default chapter 03's, and returns what was printed.
func (f *fixture) lift(opts Options) (string, error) {
	opts.Lock = cmp.Or(opts.Lock, "03")
	opts.Dest = f.dest
	var out strings.Builder
	err := Lift(f.repo, opts, &out)
	return out.String(), err
}

func (f *fixture) mustLift(opts Options) string {
	f.t.Helper()
	out, err := f.lift(opts)
	require.NoError(f.t, err)
	return out
}

func (f *fixture) path(name string) string { return filepath.Join(f.dest, name) }

func (f *fixture) read(name string) string { return repotest.ReadFile(f.t, f.path(name)) }

func (f *fixture) write(name, text string) {
	require.NoError(f.t, gosource.Files{name: text}.Write(f.dest))
}

func TestFirstCopy(t *testing.T) {
	f := newFixture(t)
	f.write("LICENSE", "the user's licence")
	out := f.mustLift(Options{Package: "mine"})

	assert.Equal(t, "// Copied from example.com/redislock. "+
		"See redislock.sum and LICENSE.redislock.\n\n"+
		"// Package mine is a lock.\npackage mine\n\nfunc New(nodes []int) {}\n", f.read("lock.go"))
	assert.Contains(t, f.read("lock_test.go"),
		"package mine_test\n\nimport lock \"example.com/shop/internal/lock\"\n")
	assert.Contains(t, f.read("smoke_test.go"), "New(nodes)")
	assert.Contains(t, f.read("smoke_test.go"), "\topts.DialerRetries = 7\n")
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
	f.mustLift(Options{Force: true})
}
