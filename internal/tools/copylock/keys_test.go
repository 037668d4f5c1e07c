package copylock

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo/repotest"
)

const keyChanges = "this update changes the Redis keys"

// newCopy returns a copy of lock 03 that a commit made, or a current one.
func newCopy(t *testing.T, commit string) *fixture {
	if commit != "current" {
		return newLegacyFixture(t, commit)
	}
	f := newRealFixture(t)
	f.mustLift(Options{})
	return f
}

func (f *fixture) edit(name, from, to string) {
	f.t.Helper()
	require.Contains(f.t, f.read(name), from)
	f.write(name, strings.Replace(f.read(name), from, to, 1))
}

func TestUpdateWarnsIfTheKeyChanges(t *testing.T) {
	for _, tc := range []struct{ commit, file, from, to string }{
		{"9324c4e", "lock.go", `"lock:" + key`, `"shop:" + key`},
		{"e31c5a0", "options.go", `"lock:" + key`, `key`},
		{"e31c5a0", "options.go", `"lock:" + key`, `"lock:" + key + ":v2"`},
		{"e31c5a0", "options.go", `func redisKey(`, `// Moved: func redisKey(`},
		{"current", "options.go", `"lock:",`, `"lock: ",`},
		{"current", "locker.go", `keyPrefix + name`, `keyPrefix + tenant + name`},
	} {
		f := newCopy(t, tc.commit)
		f.edit(tc.file, tc.from, tc.to)

		_, err := f.lift(Options{})
		assert.ErrorContains(t, err, keyChanges, tc)
		out := f.mustLift(Options{Force: true})
		assert.Contains(t, out, keyChanges, tc)
		assert.Contains(t, out, "WithKeyPrefix", tc)
		assert.NotContains(t, f.mustLift(Options{Force: true}), keyChanges, tc)
	}
}

func TestOtherEditsDoNotWarnAboutTheKey(t *testing.T) {
	for _, tc := range []struct{ commit, file, from, to string }{
		{"9324c4e", "lock.go", `{ return "lock:" + key }`, "{\n\treturn \"lock:\"+key // ours\n}"},
		{"e31c5a0", "options.go", "the key is empty", "no key"},
		{"current", "options.go", "10 * time.Millisecond", "time.Millisecond"},
		{"current", "locker.go", "import (", "<<<<<<< HEAD\nimport ("},
	} {
		f := newCopy(t, tc.commit)
		f.edit(tc.file, tc.from, tc.to)
		out := f.mustLift(Options{Force: true})
		assert.Contains(t, out, "edited these files", tc)
		assert.NotContains(t, out, keyChanges, tc)
	}
}

// Fails if a lock's key code is rewritten and keyCode does not know the new form.
func TestKeyCodeOfEveryLock(t *testing.T) {
	r := repotest.Real(t)
	for lock, prefixes := range map[string][]string{
		"03": {"lock:"}, "04": {"lock:"}, "05": {"lock:"}, "06": {"lock:"},
		"07":   {"lock:", "fence:"},
		"fair": {"lock:", "queue:", "places:"},
	} {
		dir, err := productionDir(r, lock)
		require.NoError(t, err)
		files, err := gosource.ReadPackage(r.Path(dir))
		require.NoError(t, err)
		assert.False(t, hasCustomKeys(files), lock)

		for _, prefix := range prefixes {
			edited := gosource.Files{}
			for name, text := range files {
				edited[name] = strings.ReplaceAll(text, `"`+prefix+`"`, `"shop:`+prefix+`"`)
			}
			assert.True(t, hasCustomKeys(edited), "%s with another %s", lock, prefix)
		}
	}
}
