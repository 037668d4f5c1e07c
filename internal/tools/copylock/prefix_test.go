package copylock

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
)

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
		}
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
		code += regexp.MustCompile(`//.*`).ReplaceAllString(text, "")
	}
	assert.Regexp(t, `"shop:"`, code)
	assert.NotRegexp(t, `"lock:[^ ]`, code)
}

func TestRepositoryWithAnotherPrefixIsRejected(t *testing.T) {
	f := newFixture(t)
	f.changeSource(coreOptions, "lock:", "shop:")
	_, err := f.lift(Options{})
	assert.ErrorContains(t, err, "set KEY_PREFIX instead")
	assert.NoDirExists(t, f.dest)
}

func TestAnotherPrefixIsRefused(t *testing.T) {
	for command, file := range map[string]string{"copy": "lock.go", "lift": coreOptions} {
		for _, prefix := range []string{"", "lock:"} {
			f := newRealFixture(t)
			_, err := commands[command](f, Options{KeyPrefix: new("shop:")})
			require.NoError(t, err)
			f.write(file, f.read(file)+"\nvar Region, keyPrefix = \"\", \"\"\nvar Old = \"lock:\"\n")
			message := f.refused(command, Options{KeyPrefix: &prefix, Force: true})
			assert.Contains(t, message, fmt.Sprintf("KEY_PREFIX is %q", prefix))
			assert.Contains(t, message, "edit the prefix in "+file)
		}
	}
}

func TestEditedPrefixIsNoticedInEveryLock(t *testing.T) {
	for _, lock := range []string{"03", "04", "05", "06", "07"} {
		for command, file := range map[string]string{"copy": "lock.go", "lift": coreOptions} {
			for _, prefix := range []string{"", "lock:"} {
				f := newRealFixture(t)
				_, err := commands[command](f, Options{Lock: lock, KeyPrefix: &prefix})
				require.NoError(t, err)
				f.write(file, strings.ReplaceAll(f.read(file), strconv.Quote(prefix), `"shop:"`)+
					fmt.Sprintf("// key := %q + name\nconst OldKeyPrefix = %[1]q\n", prefix))
				assert.Regexp(t, needsSomePrefix, f.refused(command, Options{Lock: lock, Force: true}))
			}
		}
	}
}

func TestEditedPrefixIsRecordedAndReachesALaterMonitor(t *testing.T) {
	f := newHistoryFixture(t)
	f.addSource(monitorDir+"/flags.go", "package monitor\n\nconst prefix = \"lock:\"\n")
	f.mustLift(Options{})
	f.edit(coreOptions, `"lock:"`, `"shop:"`)
	assert.Regexp(t, needsSomePrefix, f.refused("lift", force))

	f.mustLift(Options{Force: true, KeyPrefix: new("shop:")})
	f.mustLift(Options{Force: true, With: "monitor"})
	assert.Contains(t, f.read("monitor/flags.go"), `"shop:"`)
	assert.Contains(t, f.read(smokeFile), `"shop:smoke-test"`)
}

func TestPrefixThatDiffersFromTheEditIsAConflict(t *testing.T) {
	f := newHistoryFixture(t)
	f.mustLift(Options{})
	f.edit(coreOptions, `"lock:"`, `"shop:"`)
	_, err := f.lift(Options{Force: true, KeyPrefix: new("stray:")})
	assert.ErrorContains(t, err, "internal/lockcore/: options.go")
}

func TestPrefixInAConstantNeedsNoConfirmation(t *testing.T) {
	f := newRealFixture(t)
	f.mustCopy(Options{})
	f.edit("lock.go", `"lock:"+name`, "keyPrefix+name")
	f.write("lock.go", f.read("lock.go")+"\nconst keyPrefix = \"lock:\"\n")
	assert.Contains(t, f.mustCopy(Options{}), "is up to date")
}

func TestExampleKeyIsOnlyForUneditedCode(t *testing.T) {
	f := newFixture(t)
	f.mustLift(Options{With: "monitor"})
	f.edit("monitor/alerts.yml", "url", "link")
	f.remove("lock_test.go")
	out := f.mustLift(Options{})
	assert.Contains(t, out, `"lock:invoice"`)
	assert.NotContains(t, out, editedCodeReminder)

	f.edit("lock.go", "100", "200")
	f.edit(coreOptions, "retries", "tries")
	f.changeSource("LICENSE", "MIT", "BSD")
	for _, out := range []string{f.refused("lift", Options{}), f.mustLift(force), f.mustLift(force)} {
		assert.NotContains(t, out, "invoice")
		assert.Equal(t, 1, strings.Count(out, editedCodeReminder))
	}
}

func TestEditedRepositoryGivesNoExampleKey(t *testing.T) {
	f := newHistoryFixture(t)
	f.changeSource("LICENSE", "MIT", "BSD")
	assert.Contains(t, f.mustLift(Options{}), "invoice")
	f.changeSource(coreOptions, "retries", "tries")
	assert.NotContains(t, f.mustLift(force), "invoice")
}
