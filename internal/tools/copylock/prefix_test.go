package copylock

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/tools/repo/repotest"
)

const keysMayChange = "this update may change the Redis keys"

func TestDefaultPrefix(t *testing.T) {
	out := newRealFixture(t).mustCopy(Options{})
	assert.Contains(t, out, `named "invoice" has the Redis key "lock:invoice"`)
	assert.NotContains(t, out, "WARNING")
}

func TestPrefixArrivesUnchangedAndSurvivesAnUpdate(t *testing.T) {
	for lock, prefix := range map[string]string{
		"03": "", "04": `watchdog.A "b" \c $1 %s`, "05": "{shop}:", "06": "Chapter 1 é.\n", "07": "lock:a:",
	} {
		f := newRealFixture(t)
		for _, opts := range []Options{{Lock: lock, KeyPrefix: &prefix}, {Lock: lock, Force: true}} {
			out := f.mustCopy(opts)
			assert.Contains(t, f.read("lock.go"), ":= "+strconv.Quote(prefix))
			assert.Contains(t, f.read("lock_test.go"), "key  = "+strconv.Quote(prefix+"order:1"))
			assert.Contains(t, out, "Redis key "+strconv.Quote(prefix+"invoice"))
			assert.NotContains(t, out, "WARNING")
		}
		assert.NoDirExists(t, f.path(backupRoot))
	}
}

func TestNewPrefixIsAnnounced(t *testing.T) {
	for _, prefix := range []string{"", "lock:"} {
		f := newRealFixture(t)
		f.mustCopy(Options{KeyPrefix: new("shop:")})
		want := fmt.Sprintf(`WARNING: this update changes the key prefix from "shop:" to %q`, prefix)

		_, err := f.copy(Options{KeyPrefix: &prefix})
		assert.ErrorContains(t, err, want)
		assert.Contains(t, f.mustCopy(Options{KeyPrefix: &prefix, Force: true}), want)
		assert.Contains(t, f.read("lock.go"), strconv.Quote(prefix)+"+name")
	}
}

func TestHandMadeCopyNeverChangesItsKeysSilently(t *testing.T) {
	const kept, unknown = "The prefix stays", "prefix could not be read"
	for _, tc := range []struct{ key, wantPrefix, wantReason string }{
		{`"shop:"+name`, "shop:", kept},
		{"`shop:` + name", "shop:", kept},
		{`name`, "", kept},
		{`prefix+name`, "lock:", unknown},
		{`"shop:"+name+":v2"`, "lock:", unknown},
		{"\n<<<<<<< HEAD\n", "lock:", unknown},
	} {
		f := newRealFixture(t)
		f.write("lock.go", repotest.ReadFile(t, f.repo.Path("04-watchdog/lock.go")))
		f.edit("lock.go", `"lock:"+name`, tc.key)
		edited := f.read("lock.go")

		_, err := f.copy(Options{})
		assert.ErrorContains(t, err, keysMayChange, tc)
		out := f.mustCopy(Options{Force: true})
		assert.Contains(t, out, keysMayChange, tc)
		assert.Contains(t, out, tc.wantReason, tc)
		assert.Contains(t, f.read("lock.go"), strconv.Quote(tc.wantPrefix)+"+name", tc)
		assert.Equal(t, edited, f.read("_lift-backup/1/lock.go"))
	}
}

func TestUnrelatedCodeDoesNotSetThePrefix(t *testing.T) {
	f := newRealFixture(t)
	f.write("cache.go", "package lock\n\nfunc (c cache) Do() {\n\tkey := \"cache:\" + name\n}\n")
	out := f.mustCopy(Options{})
	assert.Contains(t, out, `"lock:invoice"`)
	assert.NotContains(t, out, "WARNING")
}

func TestSwitchingBetweenCopyAndLiftWarnsAboutTheKeys(t *testing.T) {
	for _, lock := range []string{"03", "04", "05", "06", "07"} {
		f := newRealFixture(t)
		f.mustCopy(Options{Lock: lock, KeyPrefix: new("shop:")})
		assert.Contains(t, f.mustLift(Options{Force: true}), keyChanges)
		// The production lock's callers may have passed WithKeyPrefix.
		assert.Contains(t, f.mustCopy(Options{Lock: lock, Force: true}), keysMayChange)
		assert.NotContains(t, f.mustLift(Options{Force: true}), "WARNING")
	}
}

func TestLiftWarnsThatItIgnoresThePrefix(t *testing.T) {
	out := newFixture(t).mustLift(Options{KeyPrefix: new("")})
	assert.Contains(t, out, "make lift ignores KEY_PREFIX")
	assert.Contains(t, out, `WithKeyPrefix("")`)
}
