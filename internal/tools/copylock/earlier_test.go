package copylock

import (
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/repo/repotest"
)

const keysMayChange = "WARNING: the Redis keys may change"

// keepKeys replaces code whose keys the commands cannot know.
var keepKeys = Options{Force: true, KeyPrefix: new("lock:")}

// newCopy returns a copy of production lock 03.
func newCopy(t *testing.T) *fixture {
	f := newRealFixture(t)
	f.mustLift(Options{})
	return f
}

func (f *fixture) edit(name, from, to string) {
	f.t.Helper()
	require.Contains(f.t, f.read(name), from)
	f.write(name, strings.Replace(f.read(name), from, to, 1))
}

// moduleFiles returns the checksum of every file in the fixture's module.
func (f *fixture) moduleFiles() map[string]string {
	sums := map[string]string{}
	module := os.DirFS(f.path("../.."))
	err := fs.WalkDir(module, ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			sums[name] = checksum(f.read("../../" + name))
		}
		return err
	})
	require.NoError(f.t, err)
	return sums
}

// assertNeedsPrefix checks that a command changes nothing, and suggests itself with a KEY_PREFIX.
func (f *fixture) assertNeedsPrefix(command string, opts Options, suggested string) {
	f.t.Helper()
	before := f.moduleFiles()
	out, err := commands[command](f, opts)
	require.Error(f.t, err, out)
	assert.Regexp(f.t, `\n  make `+command+` CH=\w+ DEST=.* KEY_PREFIX=`+suggested+`$`, err.Error())
	assert.Equal(f.t, before, f.moduleFiles())
}

func TestEditThatMayChangeTheKeysNeedsAPrefix(t *testing.T) {
	for _, tc := range []struct{ file, from, to, suggested string }{
		{coreOptions, `"lock:",`, `appPrefix,`, "<prefix>"},
		{coreOptions, `KeyPrefix + name`, `KeyPrefix + tenant + name`, "lock:"},
		{"internal/lockcore/call.go", "o.RedisKey(name)", "o.RedisKey(tenant + name)", "lock:"},
		{"locker.go", "NewTryLockCall(name", "NewTryLockCall(tenant+name", "lock:"},
		{"locker.go", "package ", "<<<<<<< HEAD\npackage ", "lock:"},
		{"locker.go", "\nfunc New(", "\n<<<<<<< HEAD\nfunc New(", "lock:"},
	} {
		for _, originalHasChanged := range []bool{false, true} {
			f := newCopy(t)
			f.edit(tc.file, tc.from, tc.to)
			require.NoError(t, os.Remove(f.path("doc.go"))) // so that the update changes something
			if originalHasChanged {
				f.outdate(tc.file)
			}
			f.assertNeedsPrefix("lift", Options{}, tc.suggested)
			f.assertNeedsPrefix("lift", Options{Force: true}, tc.suggested)

			assert.Contains(t, f.mustLift(keepKeys), keysMayChange, tc)
			assert.NotContains(t, f.mustLift(Options{Force: true}), "WARNING", tc)
		}
	}
}

func TestEditMayCallOwnCodeThatSetsThePrefix(t *testing.T) {
	for _, tc := range []struct{ file, text, call string }{
		{"house.go", `package saferelease; var house = WithKeyPrefix("shop:")`, "house(&l.opts)"},
		{
			"internal/lockcore/house.go",
			`package lockcore; func (o *Options) House() { o.KeyPrefix = "shop:" }`,
			"l.opts.House()",
		},
	} {
		f := newCopy(t)
		f.write(tc.file, tc.text)
		require.NoError(t, os.Remove(f.path("doc.go"))) // so that the update changes something
		assert.NotContains(t, f.mustLift(Options{Force: true}), "WARNING", "no edit calls it")

		const loop = "for _, opt := range opts {"
		f.edit("locker.go", loop, tc.call+"\n\t"+loop)
		f.outdate("locker.go")
		f.assertNeedsPrefix("lift", Options{Force: true}, "lock:")
	}
}

func TestCommentOnAKeyDefinitionNeedsNoPrefix(t *testing.T) {
	f := newRealFixture(t)
	f.mustLift(Options{Lock: "07"})
	const definition = `counterPrefix = "fence:"`
	f.edit("fence.go", definition, definition+" // Never change this.")
	f.outdate("fence.go")
	assert.NotContains(t, f.mustLift(Options{Lock: "07", Force: true}), "WARNING")
}

func TestOtherEditsNeedNoPrefix(t *testing.T) {
	f := newRealFixture(t)
	f.mustCopy(Options{Lock: "06", KeyPrefix: new("shop:")})
	f.edit("lock.go", "250 * time.Millisecond", "time.Second")
	f.edit("lock.go", "\nfunc TryLock(", "\n//nolint:gosec // This key is no secret.\nfunc TryLock(")
	f.edit("lock.go", "+name, rand.Text()", "+name,\n\t\trand.Text() // the name's key")
	f.write("lock.go", f.read("lock.go")+"\nconst defaultTTL = time.Minute\n")
	f.outdate("lock.go")

	out := f.mustCopy(Options{Lock: "06", Force: true})
	f.assertPrefix("shop:", out)
	assert.Contains(t, out, "_lift-backup/1:\n  lock.go\n")
	assert.NotContains(t, out, "WARNING")
}

func TestPlainUpdateIsNeitherRefusedNorWarnedOf(t *testing.T) {
	f := newCopy(t)
	f.write("lock_test.go", f.read("lock_test.go")+"const key2 = \"only a test's\"\n")
	for _, lock := range []string{"03", "04", "fair", "05"} {
		assert.NotContains(t, f.mustLift(Options{Lock: lock, Force: true}), "WARNING", lock)
	}
}

func TestOnlyAnUpdatePointsToTheChangelog(t *testing.T) {
	f := newRealFixture(t)
	assert.NotContains(t, f.mustCopy(Options{}), "CHANGELOG.md")
	f.forgetRecord()
	assert.Contains(t, f.mustCopy(Options{Force: true}), "CHANGELOG.md")
}

func TestOwnCodeNeedsAPrefixOnlyIfItIsInTheWayOrALock(t *testing.T) {
	const lock = "\n\nfunc TryLock() {}\n\nfunc New() {}\n"
	for _, tc := range []struct {
		file, text string
		inTheWay   bool
	}{
		{"lock.go", "package lock\n", true},
		{"mutex.go", "package lock" + lock, true},
		{"mutex.go", "package other\n\nfunc Obtain() {}\n", true},
		{"main.go", "package main" + lock, true},
		{"mutex.go", "package lock\n\nfunc Obtain() { rdb.SetNX(ctx, k, v, ttl) }\n", true},
		{"mutex.go", "package lock\n\nfunc Obtain() { rdb.Do(ctx, \"set\", k, v, \"nx\") }\n", true},
		{"mutex.go", "package lock\n\nconst obtain = `redis.call('SET', k, v, 'NX')`\n", true},
		{"cache.go", "package lock\n\nfunc Get() {}\n", false},
		{"cache_test.go", "package lock\n\nfunc fill() { rdb.SetNX(ctx, k, v, ttl) }\n", false},
		{"mutex_test.go", "package lock" + lock, false},
		{"main.go", "package main\n\nfunc main() {}\n", false},
	} {
		for command, run := range commands {
			f := newRealFixture(t)
			f.write(tc.file, tc.text)
			opts := Options{Package: "lock", Force: true}
			if tc.inTheWay {
				f.assertNeedsPrefix(command, opts, "<prefix>")
				opts.KeyPrefix = new("job:")
			}
			out, err := run(f, opts)
			require.NoError(t, err)
			assert.Equal(t, tc.inTheWay, strings.Contains(out, keysMayChange), "%s %v", command, tc)
		}
	}
}

func TestHandMadeCopyWithAnUnreadablePrefixNeedsOne(t *testing.T) {
	for _, key := range []string{`prefix+name`, `"shop:"+name+":v2"`, "\n<<<<<<< HEAD\n"} {
		f := newHandMadeCopy(t, key)
		f.assertNeedsPrefix("copy", Options{Force: true}, "<prefix>")
		assert.Contains(t, f.mustCopy(keepKeys), keysMayChange)
	}
}

// No checksum shows that the prefix is its only edit.
func TestLiftOverAHandMadeCopyNeedsAPrefix(t *testing.T) {
	f := newHandMadeCopy(t, `"shop:"+name`)
	f.write("lease_test.go", repotest.ReadFile(t, f.repo.Path("04-watchdog/lease_test.go")))
	f.assertNeedsPrefix("lift", Options{Force: true}, "shop:")

	f.assertPrefix("shop:", f.mustLift(Options{Force: true, KeyPrefix: new("shop:")}))
	assert.NoFileExists(t, f.path("lease_test.go"), "it would no longer compile")
	assert.FileExists(t, f.path("_lift-backup/1/lease_test.go"))
}

// Its callers may pass WithKeyPrefix, which lock.go lacks.
func TestCopyOverAProductionLockNeedsAPrefix(t *testing.T) {
	f := newRealFixture(t)
	f.mustLift(Options{Lock: "fair", KeyPrefix: new("shop:")})
	f.assertNeedsPrefix("copy", Options{Force: true}, "shop:")
	f.forgetRecord()
	f.assertNeedsPrefix("copy", Options{Force: true}, "shop:")
	f.assertPrefix("shop:", f.mustCopy(Options{Force: true, KeyPrefix: new("shop:")}))
}

func TestFirstCopyBesideALockLibraryNeedsAPrefix(t *testing.T) {
	for requirement, needed := range map[string]bool{
		"github.com/go-redsync/redsync/v4 v4.18.1":             true,
		"github.com/go-redsync/redsync v1.4.2":                 true,
		"github.com/bsm/redislock v0.10.0":                     true,
		"github.com/go-redsync/redsync/v4 v4.18.1 // indirect": false,
		"github.com/bsm/ginkgo/v2 v2.12.0":                     false,
	} {
		for command, run := range commands {
			f := newRealFixture(t)
			f.write(goModFile, "module shop\nrequire "+requirement+"\n")
			first, prefix := Options{}, "lock:"
			if needed {
				f.assertNeedsPrefix(command, first, "")
				first.KeyPrefix, prefix = new(""), ""
			}
			for _, opts := range []Options{first, {Force: true}} {
				out, err := run(f, opts)
				require.NoError(t, err)
				f.assertPrefix(prefix, out)
				assert.NotContains(t, out, "WARNING")
			}
		}
	}
}

// The checksums show no edit that was made in the repository, before make lift.
func TestCopyFromAnEditedRepository(t *testing.T) {
	for _, tc := range []struct{ lock, from, to, suggested string }{
		{"03", `"lock:"`, `"shop:"`, ""}, // It is kept.
		{"03", `"lock:"`, `appPrefix`, "<prefix>"},
		{"03", `KeyPrefix:    "lock:",`, ``, "<prefix>"},
		{"04", `KeyPrefix + name`, `KeyPrefix + name + ":v2"`, "lock:"},
		{"07", `"fence:"`, `"shop:fence:"`, "lock:"},
		{"fair", `"queue:"`, `"shop:queue:"`, "lock:"},
		{"fair", `"places:"`, `"shop:places:"`, "lock:"},
	} {
		f := newRealFixture(t)
		f.mustLift(Options{Lock: tc.lock})
		checksums := manifest{}
		for name, text := range f.goFiles() {
			f.write(name, strings.ReplaceAll(text, tc.from, tc.to))
			checksums[name] = checksum(f.read(name))
		}
		f.write(manifestFile, checksums.String())

		update := Options{Lock: tc.lock, Force: true}
		if tc.suggested == "" {
			f.assertPrefix("shop:", f.mustLift(update))
			continue
		}
		f.assertNeedsPrefix("lift", update, tc.suggested)
		update.KeyPrefix = new("lock:")
		assert.Contains(t, f.mustLift(update), keysMayChange, tc)
	}
}
