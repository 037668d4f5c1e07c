package copylock

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
)

// clone returns a fixture with a copy of this one's module.
func (f *fixture) clone() *fixture {
	module := f.t.TempDir()
	require.NoError(f.t, os.CopyFS(module, os.DirFS(f.path("../.."))))
	return &fixture{t: f.t, repo: f.repo, dest: filepath.Join(module, "internal", "lock")}
}

// steps returns those of make lift.
func (f *fixture) steps(opts Options) []func() error {
	dest, err := openDestination(f.repo, f.dest)
	require.NoError(f.t, err)
	dir, err := productionDir(f.repo, "03")
	require.NoError(f.t, err)
	b, err := productionBundle(f.repo, dir, dest, opts)
	require.NoError(f.t, err)
	p, err := newPlan(dest, b, opts.KeyPrefix)
	require.NoError(f.t, err)
	return p.steps()
}

// result returns the module's files. It merges the backups, of which each attempt makes its own.
func (f *fixture) result() map[string]string {
	files := map[string]string{}
	for name, sum := range f.moduleFiles() {
		files[strings.Replace(name, backupRoot+"/2/", backupRoot+"/1/", 1)] = sum
	}
	return files
}

// newOutdatedCopy returns an edited copy with the prefix "shop:", which its update moves from
// options.go to the file named successor.
func newOutdatedCopy(t *testing.T, successor string) *fixture {
	f := newFixture(t)
	f.mustLift(Options{With: "monitor", KeyPrefix: new("shop:")})
	f.edit("lock.go", "a lock", "our lock")
	f.edit("monitor/alerts.yml", "example.com", "wiki.shop")
	f.edit(goModFile, "v9.24.1", "v9.22.0")

	f.addSection("Release 3 (2027-03-03)")
	f.changeSource("LICENSE", "MIT", "BSD")
	f.changeSource("03-three/production/lock.go", "a lock", "a better lock")
	require.NoError(t, gosource.Files{
		"options.go": "package three\n", "another.go": "package three\n",
	}.Write(f.repo.Path("03-three/production")))
	require.NoError(t, gosource.Files{successor: miniatureOptions + "\nconst changed = true\n"}.
		Write(f.repo.Path("03-three/production")))
	require.NoError(t, os.Remove(f.repo.Path(monitorDir+"/audit/main.go")))
	return f
}

func TestUpdateCanBeRepeatedAfterEachStep(t *testing.T) {
	for name, age := range map[string]func(*fixture){
		"release 2":   func(*fixture) {},
		"release 1":   func(f *fixture) { f.edit(manifestFile, "# release: 2\n", "") },
		"no record":   (*fixture).forgetRecord,
		"no manifest": (*fixture).removeManifest,
		"edited prefix": func(f *fixture) {
			f.edit(manifestFile, `"shop:"`, `"old:"`)
			f.outdate("options.go")
		},
	} {
		for _, successor := range []string{"options.go", "z.go"} {
			t.Run(name+"/"+successor, func(t *testing.T) {
				old := newOutdatedCopy(t, successor)
				age(old)
				update := Options{With: "monitor", Force: true}
				whole := old.clone()
				assert.Contains(t, whole.mustLift(update), `"shop:invoice"`)
				want := whole.result()

				for done := range len(old.steps(update)) {
					f := old.clone()
					for _, step := range f.steps(update)[:done] {
						require.NoError(t, step())
					}
					out := f.mustLift(update)
					assert.Equal(t, want, f.result(), "after %d steps", done)
					assert.Contains(t, out, "Release 3 (", "after %d steps", done)
					assert.Contains(t, out, "Your versions are saved", "after %d steps", done)
				}
			})
		}
	}
}

// A directory in place of the temporary file fails a write, as a full disk does. A signal can
// leave half of that file.
func TestUpdateCanBeRepeatedAfterEachBrokenWrite(t *testing.T) {
	old := newOutdatedCopy(t, "z.go")
	update := Options{Force: true}
	whole := old.clone()
	whole.mustLift(update)
	want := whole.result()

	written := maps.Clone(want)
	before := old.moduleFiles()
	maps.DeleteFunc(written, func(name, sum string) bool {
		return before[name] == sum || strings.Contains(name, backupRoot)
	})
	require.Contains(t, written, "go.mod")
	for name := range written {
		f := old.clone()
		temporary := f.path("../../" + name + temporarySuffix)
		require.NoError(t, os.MkdirAll(temporary+"/full", fs.ModePerm))
		_, err := f.lift(update)
		require.ErrorContains(t, err, "repeat it", name)
		assert.Equal(t, before[name], f.moduleFiles()[name], name)

		require.NoError(t, os.RemoveAll(temporary))
		require.NoError(t, os.WriteFile(temporary, []byte("half a fi"), 0o644))
		f.mustLift(update)
		assert.Equal(t, want, f.result(), name)
	}
}

func TestFirstCopyCanBeRepeatedAfterEachStep(t *testing.T) {
	empty := newFixture(t)
	first := Options{With: "monitor", Force: true}
	whole := empty.clone()
	whole.mustLift(first)

	for done := range len(empty.steps(first)) {
		f := empty.clone()
		for _, step := range f.steps(first)[:done] {
			require.NoError(t, step())
		}
		assert.NotContains(t, f.mustLift(first), "WARNING", "after %d steps", done)
		assert.Equal(t, whole.result(), f.result(), "after %d steps", done)
	}
}

// Until the new lock has its prefix, only the manifest has one, and that is outdated.
func TestSwapWithAnUnreadablePrefixCanBeRepeated(t *testing.T) {
	f := newRealFixture(t)
	f.mustCopy(Options{KeyPrefix: new("old:")})
	f.edit("lock.go", `"old:"`, "appPrefix")
	swap := Options{Force: true, KeyPrefix: new("lock:")}
	require.NoError(t, os.MkdirAll(f.path(coreOptions+temporarySuffix+"/full"), fs.ModePerm))
	_, err := f.lift(swap)
	require.ErrorContains(t, err, "repeat it")

	require.NoError(t, os.RemoveAll(f.path(coreOptions+temporarySuffix)))
	f.assertPrefix("lock:", f.mustLift(swap))
}

func TestPartOfTheSameCopyIsNotAnotherLock(t *testing.T) {
	for _, lock := range []string{"fair", "07"} {
		whole := newRealFixture(t)
		whole.mustLift(Options{Lock: lock})
		for name, text := range whole.goFiles() {
			if strings.Contains(name, "/") && name != coreOptions {
				continue
			}
			f := newRealFixture(t)
			f.write(coreOptions, whole.read(coreOptions))
			f.write(name, text)
			assert.NotContains(t, f.mustLift(Options{Lock: lock, Force: true}), "WARNING", name)
		}
	}
}
