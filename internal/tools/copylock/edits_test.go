package copylock

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// outdate makes the original of a file differ from the one that it was copied from.
func (f *fixture) outdate(name string) {
	checksums, _ := parseManifest(f.read(manifestFile))
	f.edit(manifestFile, checksums[name]+"  "+name, checksum("an older version")+"  "+name)
}

func TestEditStaysUntilTheOriginalChanges(t *testing.T) {
	for _, release1 := range []bool{false, true} {
		f := newFixture(t)
		f.mustLift(Options{With: "monitor"})
		if release1 {
			f.asRelease1("46834770")
		}
		edited := map[string]string{}
		for _, name := range []string{"monitor/alerts.yml", "monitor/incidents.md", "options.go"} {
			edited[name] = f.read(name) + "// mine\n"
			f.write(name, edited[name])
		}
		for _, release := range []string{"Release 3", "Release 4"} {
			f.addSection(release)
			assert.Contains(t, f.mustLift(Options{With: "monitor", Force: true}), "Your edits stay")
			for name, text := range edited {
				assert.Equal(t, text, f.read(name))
			}
			assert.NoDirExists(t, f.path(backupRoot))
		}

		f.changeSource(monitorDir+"/alerts.yml", "url", "runbook_url")
		f.mustLift(Options{With: "monitor", Force: true})
		assert.Contains(t, f.read("monitor/alerts.yml"), "runbook_url")
		assert.Equal(t, edited["monitor/alerts.yml"], f.read("_lift-backup/1/monitor/alerts.yml"))
	}
}

func TestEditStaysBesideANewPrefix(t *testing.T) {
	f := newRealFixture(t)
	f.mustCopy(Options{Lock: "06"})
	f.edit("lock.go", "250 * time.Millisecond", "time.Second")
	f.edit("lock.go", `"lock:"+name`, `"shop:"+name`)
	f.assertPrefix("shop:", f.mustCopy(Options{Lock: "06", Force: true}))
	assert.NotContains(t, f.read("lock.go"), "250 * time.Millisecond")
}

// A search and replace in every file also changes the prefix that redislock.sum records.
func TestEditStaysAfterThePrefixIsReplacedEverywhere(t *testing.T) {
	f := newRealFixture(t)
	f.mustCopy(Options{Lock: "06"})
	f.edit("lock.go", "250 * time.Millisecond", "time.Second")
	for _, name := range []string{"lock.go", manifestFile} {
		f.write(name, strings.ReplaceAll(f.read(name), `"lock:"`, `"shop:"`))
	}
	f.assertPrefix("shop:", f.mustCopy(Options{Lock: "06", Force: true}))
	assert.NotContains(t, f.read("lock.go"), "250 * time.Millisecond")
}

func TestConflictsAreThoseOfTheEditsThatStay(t *testing.T) {
	const warning = "will not compile"
	f := newFixture(t)
	f.mustLift(Options{})
	f.edit("options.go", "type Option int\n", "")
	f.write("mine.go", "package three\n\ntype Option int\n")
	assert.NotContains(t, f.mustLift(Options{}), warning, "the declaration has only moved")

	f = newFixture(t)
	f.mustLift(Options{})
	f.edit("lock.go", "\npackage three", "\npackage mine")
	f.edit("options.go", "\npackage three", "\npackage mine")
	f.outdate("options.go")
	_, err := f.lift(Options{Package: "three"})
	assert.ErrorContains(t, err, "lock.go is in package mine, not three")
}

// The audit would keep the old prefix.
func TestEditedFileThatQuotesThePrefixGetsTheNewOne(t *testing.T) {
	f := newRealFixture(t)
	f.mustLift(Options{With: "monitor"})
	f.write("monitor/audit.go", f.read("monitor/audit.go")+"// mine\n")
	f.edit(coreOptions, `"lock:"`, `"shop:"`)
	f.mustLift(Options{With: "monitor", Force: true})
	assert.Contains(t, f.read("monitor/audit.go"), `"shop:"`)
	assert.Contains(t, f.read("_lift-backup/1/monitor/audit.go"), "// mine")
}

// The user takes KEY_PREFIX from a real key, so an edit that stayed would add its part twice.
func TestUnreadablePrefixKeepsNoEditOfTheLock(t *testing.T) {
	f := newCopy(t)
	f.edit(coreOptions, `"lock:",`, `appPrefix,`)
	f.edit("locker.go", "NewTryLockCall(name", `NewTryLockCall("eu:"+name`)
	update := Options{Force: true, KeyPrefix: new("app:eu:")}
	for done := range len(f.steps(update)) {
		interrupted := f.clone()
		for _, step := range interrupted.steps(update)[:done] {
			require.NoError(t, step())
		}
		interrupted.mustLift(update)
		assert.Regexp(t, `KeyPrefix: +"app:eu:"`, interrupted.read(coreOptions), "after %d steps", done)
		assert.NotRegexp(t, `"eu:"`, interrupted.read("locker.go"), "after %d steps", done)
	}
}

// The file may be the other branch's version, and not an edit.
func TestManifestWithAMergeConflictKeepsNoEdit(t *testing.T) {
	f := newFixture(t)
	f.mustLift(Options{})
	f.edit("lock.go", "a lock", "an older lock")
	f.write(manifestFile, strings.Replace(f.read(manifestFile), "\n", "\n=======\n", 1))
	f.mustLift(Options{Force: true})
	assert.NotContains(t, f.read("lock.go"), "older")
	assert.Contains(t, f.read("_lift-backup/1/lock.go"), "older")
}

// The file stays at first, with the commit in its origin line.
func TestPrefixEditedInRelease1NeverRaisesADoubt(t *testing.T) {
	const source = "03-three/production/options.go"
	f := newFixture(t)
	f.changeSource(source, "type Option int", "const maxKeyLength = 100")
	f.mustLift(Options{})
	f.asRelease1("46834770")
	f.edit("options.go", `"lock:"`, `"shop:"`)
	f.mustLift(Options{Force: true})
	f.changeSource(source, "100", "200")
	assert.Contains(t, f.mustLift(Options{Force: true}), `"shop:invoice"`)
}
