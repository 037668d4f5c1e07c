package copylock

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestNewStoredTypeWarns(t *testing.T) {
	const want = `(?s)WARNING.*WRONGTYPE.*"Changing the key"`
	for _, other := range []struct{ command, lock string }{
		{"copy", "04"}, {"copy", "07"}, {"lift", "05"}, {"lift", "07"}, {"lift", "fair"},
	} {
		f := newRealFixture(t)
		assert.NotContains(t, f.mustCopy(Options{Lock: "05"}), "WARNING")
		out, err := commands[other.command](f, Options{Lock: other.lock, Force: true})
		require.NoError(t, err)
		assert.Regexp(t, want, out, other)
		out = f.mustCopy(Options{Lock: "05", Force: true, KeyPrefix: new(defaultPrefix)})
		assert.Regexp(t, want, out, other)
	}
}

func TestReplacingOneNodeWithAQuorumOrBackWarns(t *testing.T) {
	const want = `(?s)WARNING.*quorum.*"Changing the nodes"`
	for name, run := range commands {
		f := newRealFixture(t)
		f.mustCopy(Options{})
		assert.Regexp(t, want, f.refused(name, Options{Lock: "06"}), "%s without FORCE", name)

		f = newRealFixture(t)
		for i, step := range []struct {
			lock  string
			warns bool
		}{
			{"06", false}, // the first copy
			{"06", false},
			{"04", true},
			{"03", false},
			{"07", true},
			{"07", false},
			{"06", false},
			{"05", true},
		} {
			out, err := run(f, Options{Lock: step.lock, Force: true})
			require.NoError(t, err)
			if step.warns {
				assert.Regexp(t, want, out, "%s, step %d", name, i)
			} else {
				assert.NotContains(t, out, "WARNING", "%s, step %d", name, i)
			}
		}
	}
}

func TestOnlyLockGoInPlaceOfAProductionLockAsksForThePrefix(t *testing.T) {
	f := newRealFixture(t)
	f.mustCopy(Options{KeyPrefix: new("shop:")})
	for _, lock := range []string{"04", "03", "05", "fair"} {
		out := f.mustLift(Options{Lock: lock, Force: true})
		f.assertPrefix("shop:", out)
		assert.NotContains(t, out, "WARNING", lock)
	}
	assert.Regexp(t, needsSomePrefix, f.refused("copy", force))
	out := f.mustCopy(Options{Force: true, KeyPrefix: new("callers:")})
	f.assertPrefix("callers:", out)
	assert.Regexp(t, `(?s)WARNING: lock.go has no WithKeyPrefix.*or else "shop:"`, out)
}

func TestAnotherLockNeedsAnUneditedCopy(t *testing.T) {
	f := newRealFixture(t)
	f.mustCopy(Options{})
	f.edit("lock.go", "\npackage ", "\n// Mine.\npackage ")
	for command := range commands {
		message := f.refused(command, Options{Lock: "06", Force: true})
		assert.Contains(t, message, "cannot take over your edits:\n  lock.go\n")
		assert.Regexp(t, startsAgain, message)
	}
}
