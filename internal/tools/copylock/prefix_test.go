package copylock

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo/repotest"
)

// coreOptions has the prefix of a production lock.
const coreOptions = "internal/lockcore/options.go"

// assertPrefix checks the prefix in the copy's code, in its tests and in what was printed.
func (f *fixture) assertPrefix(prefix, out string) {
	f.t.Helper()
	tests := "lock_test.go"
	if exists(f.path(coreOptions)) {
		assert.Regexp(f.t, "KeyPrefix: +"+regexp.QuoteMeta(strconv.Quote(prefix)), f.read(coreOptions))
		assert.Contains(f.t, f.read(smokeFile), strconv.Quote(prefix+"smoke-test"))
		tests = "internal/lockcore/coretest/suite.go"
	} else {
		assert.Contains(f.t, f.read("lock.go"), ":= "+strconv.Quote(prefix))
	}
	assert.Contains(f.t, f.read(tests), " = "+strconv.Quote(prefix+"order:1"))
	assert.Contains(f.t, out, `named "invoice" has the Redis key `+strconv.Quote(prefix+"invoice"))
}

// forgetRecord leaves only the checksums in the manifest, as release 23bf499e wrote it.
func (f *fixture) forgetRecord() {
	checksums, _ := parseManifest(f.read(manifestFile))
	f.write(manifestFile, checksums.String())
}

func (f *fixture) removeManifest() { require.NoError(f.t, os.Remove(f.path(manifestFile))) }

func TestDefaultPrefix(t *testing.T) {
	for _, run := range commands {
		f := newRealFixture(t)
		out, err := run(f, Options{})
		require.NoError(t, err)
		f.assertPrefix("lock:", out)
		assert.NotContains(t, out, "WARNING")
	}
}

func TestPrefixArrivesUnchangedAndSurvivesAnUpdate(t *testing.T) {
	for lock, prefix := range map[string]string{
		"03": "",
		"04": `watchdog.A "b" \c $1 %s`,
		"05": "{shop}:",
		"06": "Chapter 1 é.\n",
		"07": "lock:a:",
	} {
		for _, run := range commands {
			f := newRealFixture(t)
			check := func(opts Options) {
				out, err := run(f, opts)
				require.NoError(t, err)
				f.assertPrefix(prefix, out)
				assert.NotContains(t, out, "WARNING")
			}
			check(Options{Lock: lock, KeyPrefix: &prefix})
			check(Options{Lock: lock, Force: true})
			f.forgetRecord()
			check(Options{Lock: lock, Force: true})
			assert.NoDirExists(t, f.path(backupRoot))
		}
	}
}

func TestRecordedPrefixNeedsNoCode(t *testing.T) {
	f := newRealFixture(t)
	f.mustLift(Options{KeyPrefix: new("shop:")})
	assert.Contains(t, f.read(manifestFile),
		"# lock: 03-safe-release/production\n# key prefix: \"shop:\"\n")
	require.NoError(t, os.Remove(f.path(coreOptions)))
	f.assertPrefix("shop:", f.mustLift(Options{Force: true}))

	f.forgetRecord()
	require.NoError(t, os.Remove(f.path(coreOptions)))
	f.assertNeedsPrefix("lift", Options{Force: true}, "<prefix>")
}

func TestEditedPrefixIsKept(t *testing.T) {
	for _, tc := range []struct{ file, from, to, prefix string }{
		{coreOptions, `"lock:",`, `"lock: ",`, "lock: "},
		{coreOptions, `"lock:",`, "``,", ""},
	} {
		f := newCopy(t)
		f.edit(tc.file, tc.from, tc.to)
		f.outdate(tc.file)
		out := f.mustLift(Options{Force: true})
		f.assertPrefix(tc.prefix, out)
		assert.NotContains(t, out, "WARNING", tc)
		f.assertPrefix(tc.prefix, f.mustLift(Options{Force: true}))
	}
}

func TestAnotherPrefixIsRefusedUntilTheCopyHasIt(t *testing.T) {
	for command, file := range map[string]string{"copy": "lock.go", "lift": coreOptions} {
		for _, prefix := range []string{"", "lock:"} {
			f, run := newRealFixture(t), commands[command]
			_, err := run(f, Options{KeyPrefix: new("shop:")})
			require.NoError(t, err)
			before := f.moduleFiles()
			for _, force := range []bool{false, true} {
				_, err = run(f, Options{KeyPrefix: &prefix, Force: force})
				require.ErrorContains(t, err, fmt.Sprintf("KEY_PREFIX is %q", prefix))
				assert.ErrorContains(t, err, "edit the prefix in "+file)
				assert.Equal(t, before, f.moduleFiles())
			}

			f.edit(file, `"shop:"`, strconv.Quote(prefix))
			out, err := run(f, Options{KeyPrefix: &prefix, Force: true})
			require.NoError(t, err)
			f.assertPrefix(prefix, out)
		}
	}
}

func TestAnotherPrefixIsRefusedWhateverElseIsInDoubt(t *testing.T) {
	for name, change := range map[string]func(*fixture){
		"no record":   (*fixture).forgetRecord,
		"no manifest": (*fixture).removeManifest,
		"no code":     func(f *fixture) { require.NoError(t, os.Remove(f.path(coreOptions))) },
		"edited keys": func(f *fixture) { f.edit(coreOptions, "+ name", "+ tenant + name") },
	} {
		f := newCopy(t)
		change(f)
		refusal := f.preview(Options{Force: true, KeyPrefix: new("stray:")})
		assert.Contains(t, refusal, `KEY_PREFIX is "stray:"`, name)
	}
}

func TestPrefixThatWasEditedBackToTheDefaultIsKept(t *testing.T) {
	f := newRealFixture(t)
	f.mustCopy(Options{KeyPrefix: new("shop:")})
	f.write("lock.go", strings.ReplaceAll(f.read("lock.go"), `"shop:"`, `"lock:"`))
	f.assertPrefix("lock:", f.mustCopy(Options{Force: true}))
}

// newHandMadeCopy returns a copy of chapter 04's lock.go with another expression for the key.
func newHandMadeCopy(t *testing.T, key string) *fixture {
	f := newRealFixture(t)
	f.write("lock.go", repotest.ReadFile(t, f.repo.Path("04-watchdog/lock.go")))
	f.edit("lock.go", `"lock:"+name`, key)
	return f
}

func TestHandMadeCopyKeepsItsPrefix(t *testing.T) {
	for key, prefix := range map[string]string{`"a:"+name`: "a:", "`b:` + name": "b:", `name`: ""} {
		f := newHandMadeCopy(t, key)
		f.write("unfinished.go", "package watchdog\n\nfunc x( {")
		edited := f.read("lock.go")

		f.assertPrefix(prefix, f.mustCopy(Options{Force: true}))
		assert.Equal(t, edited, f.read("_lift-backup/1/lock.go"))
	}
}

func TestUnrelatedCodeDoesNotSetThePrefix(t *testing.T) {
	f := newRealFixture(t)
	f.write("cache.go", "package lock\n\nfunc (c cache) Do() {\n\tkey := \"cache:\" + name\n}\n\n"+
		"func defaultOptions() any { return options{keyPrefix: \"cache:\", size: 1} }\n")
	out := f.mustCopy(Options{})
	f.assertPrefix("lock:", out)
	assert.NotContains(t, out, "WARNING")
}

func TestLiftKeepsThePrefixOfALockGo(t *testing.T) {
	for _, lock := range []string{"03", "04", "06", "07"} {
		f := newRealFixture(t)
		f.mustCopy(Options{Lock: lock, KeyPrefix: new("shop:")})
		out := f.mustLift(Options{Lock: lock, Force: true})
		f.assertPrefix("shop:", out)
		assert.NotContains(t, out, "WARNING")
	}
}

func TestMonitorWithoutAPrefixSaysThatItAuditsEveryKey(t *testing.T) {
	for prefix, everyKey := range map[string]bool{"": true, "shop:": false} {
		out := newRealFixture(t).mustLift(Options{With: "monitor", KeyPrefix: &prefix})
		assert.Equal(t, everyKey, strings.Contains(out, "every key"), out)
	}
}

func TestMonitorGetsThePrefix(t *testing.T) {
	f := newRealFixture(t)
	f.mustLift(Options{With: "monitor", KeyPrefix: new("shop:")})
	f.mustLift(Options{With: "monitor", Force: true})
	files, err := gosource.ReadTree(f.path("monitor"), ".go")
	require.NoError(t, err)
	var code string
	for _, text := range files {
		code += tokens(text)
	}
	assert.Regexp(t, `"shop:"`, code)
	assert.NotRegexp(t, `"lock:[^ ]`, code)
}

func TestRepositoryWithAnotherPrefixIsRejected(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, gosource.Files{
		"03-three/production/options.go": strings.Replace(miniatureOptions, "lock:", "shop:", 1),
	}.Write(f.repo.Root))
	_, err := f.lift(Options{})
	assert.ErrorContains(t, err, "set KEY_PREFIX instead")
	assert.NoDirExists(t, f.dest)
}

func TestPrefixInACommentDoesNotCount(t *testing.T) {
	const field, statement = `KeyPrefix:    "lock:",`, `key, token := "lock:"+name,`
	for _, tc := range []struct{ command, file, from, to, prefix string }{
		{"lift", coreOptions, field, "// " + field, ""},
		{"lift", coreOptions, field, "/* " + field + " */", ""},
		{"lift", coreOptions, field, "// " + field + "\nKeyPrefix: appPrefix,", ""},
		{"lift", coreOptions, field, "// " + field + "\nKeyPrefix: \"a://\",", "a://"},
		{"copy", "lock.go", statement, "/*\n" + statement + "\n*/ key, token := app+name,", ""},
		{"copy", "lock.go", statement, "/*\n" + statement + "\n*/ key, token := \"a:\"+name,", "a:"},
	} {
		f, run := newRealFixture(t), commands[tc.command]
		opts := Options{Lock: "04", Force: true}
		_, err := run(f, opts)
		require.NoError(t, err)
		f.edit(tc.file, tc.from, tc.to)
		f.outdate(tc.file)
		if tc.prefix == "" {
			f.assertNeedsPrefix(tc.command, opts, "<prefix>")
			continue
		}
		out, err := run(f, opts)
		require.NoError(t, err, tc)
		f.assertPrefix(tc.prefix, out)
	}
}

func TestCopyWithOnlyItsTestsLeftNeedsAPrefix(t *testing.T) {
	f := newRealFixture(t)
	f.mustCopy(Options{KeyPrefix: new("shop:")})
	f.removeManifest()
	require.NoError(t, os.Remove(f.path("lock.go")))
	f.assertNeedsPrefix("copy", Options{Force: true}, "<prefix>")
	assert.Contains(t, f.mustCopy(Options{Force: true, KeyPrefix: new("shop:")}), "CHANGELOG.md")
}

func TestExampleKeyIsShownOnlyIfItIsKnown(t *testing.T) {
	f := newRealFixture(t)
	f.mustLift(Options{KeyPrefix: new("shop:")})
	f.write("errors.go", f.read("errors.go")+"// mine\n")
	require.NoError(t, os.Remove(f.path("doc.go"))) // so that the update changes something
	f.assertPrefix("shop:", f.preview(Options{}))

	f.edit(coreOptions, "KeyPrefix + name", `KeyPrefix + "{" + name + "}"`)
	update := Options{Force: true, KeyPrefix: new("shop:")}
	assert.NotContains(t, f.preview(Options{KeyPrefix: update.KeyPrefix}), "invoice")
	assert.NotContains(t, f.mustLift(update), "invoice")
	assert.NotContains(t, f.mustLift(update), "invoice", "up to date")
}
