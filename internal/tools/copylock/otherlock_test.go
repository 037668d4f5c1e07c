package copylock

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const needsSomePrefix = `(?s)KEY_PREFIX is needed.*\n  make \w+ CH=.* KEY_PREFIX=<prefix>$`

func TestFirstCopyBesideAHandWrittenLockNeedsAPrefix(t *testing.T) {
	for _, tc := range []struct {
		file, code string
		isLock     bool
	}{
		{"mutex.go", "func Obtain() { rdb.SetNX(ctx, k, v, ttl) }", true},
		{"mutex.go", `func Obtain() { rdb.Do(ctx, "set", k, v, "nx") }`, true},
		{"mutex.go", "const obtain = `redis.call('SET', k, v, 'NX')`", true},
		{"cache.go", "func Get() {}", false},
		{"cache_test.go", "func fill() { rdb.SetNX(ctx, k, v, ttl) }", false},
	} {
		for command, run := range commands {
			f := newRealFixture(t)
			f.write(tc.file, "package lock\n\n"+tc.code+"\n")
			opts := Options{}
			if tc.isLock {
				assert.Regexp(t, needsSomePrefix, f.refused(command, force))
				opts.KeyPrefix = new("job:")
			}
			_, err := run(f, opts)
			assert.NoError(t, err, tc)
		}
	}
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
				assert.Regexp(t, `\n  make \w+ CH=.* KEY_PREFIX=$`, f.refused(command, first))
				first.KeyPrefix, prefix = new(""), ""
			}
			for _, opts := range []Options{first, force} {
				out, err := run(f, opts)
				require.NoError(t, err)
				f.assertPrefix(prefix, out)
			}
		}
	}
}

func TestLockThatWasAlreadyCopiedIsNotHandWritten(t *testing.T) {
	f := newRealFixture(t)
	f.mustCopy(Options{})
	f.remove(manifestFile)
	f.mustCopy(Options{})
}
