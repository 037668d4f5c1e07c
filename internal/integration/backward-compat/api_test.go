package compat_test

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var release = flag.String("release", "", "record the unreleased API as a release with this name")

// Every function, flag, make target and metric of a release still exists. Each text file in
// testdata/released lists what one release added.
func TestReleasedStays(t *testing.T) {
	api := currentAPI(t)
	releases, err := filepath.Glob("testdata/released/*.txt")
	require.NoError(t, err)
	for _, name := range releases {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		for line := range strings.Lines(string(text)) {
			line = strings.TrimSpace(line)
			if !api[line] {
				t.Errorf("%s lists something that no longer exists:\n  %s", name, line)
			}
			delete(api, line)
		}
	}
	// What remains in api has not been released yet.
	if *release != "" && len(api) > 0 {
		file := "testdata/released/" + *release + ".txt"
		require.NoFileExists(t, file, "a recorded release cannot be changed")
		added := strings.Join(slices.Sorted(maps.Keys(api)), "\n") + "\n"
		require.NoError(t, os.WriteFile(file, []byte(added), 0o644))
	}
}
