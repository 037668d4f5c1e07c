package copylock

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRefusalEndsWithTheCommandThatWorks(t *testing.T) {
	f := newFixture(t)
	opts := Options{Package: "mine", With: "monitor", KeyPrefix: new("{a b}:")}
	f.mustLift(opts)
	f.addSection("Release 3")
	_, err := f.lift(opts)
	assert.ErrorContains(t, err,
		"\n  make lift CH=03 DEST="+quote(f.dest)+` PKG=mine WITH=monitor FORCE=1 KEY_PREFIX="{a b}:"`)
}

func TestShellReadsAQuotedValueUnchanged(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("sh is not installed")
	}
	for _, value := range []string{"", "shop:", "{a,b} *", `..\shop`, `a\\b`, `a\`, `it's "$1"`} {
		out, err := exec.Command("sh", "-c", "printf %s X="+quote(value)).Output()
		require.NoError(t, err)
		assert.Equal(t, "X="+value, string(out))
	}
}
