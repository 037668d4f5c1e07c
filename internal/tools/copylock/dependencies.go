package copylock

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"
)

// minGo is the oldest Go that go-redis supports. Copied code must compile with it.
const minGo = "1.24"

// dependency is a module that copied code imports. `.ci/run lift` tests both versions.
type dependency struct {
	path    string
	minimum string // an older requirement is upgraded to this
	initial string // a missing requirement is added with this; it must support minGo
	note    string
}

func productionDependencies() []dependency {
	return []dependency{
		{"github.com/redis/go-redis/v9", "v9.19.0", "v9.22.0", ""},
		{"github.com/alicebob/miniredis/v2", "v2.30.0", "v2.38.0", " (tests only)"},
		{"github.com/stretchr/testify", "v1.7.1", "v1.11.1", " (tests only)"},
	}
}

var prometheus = dependency{"github.com/prometheus/client_golang", "v1.20.0", "v1.23.2", ""}

// updateGoMod makes the destination's go.mod require what the copy needs, and describes the
// changes. It never downgrades, and does not write the file if nothing is needed.
//
// A copy has no go.mod of its own, and "go mod tidy" alone picks unusable versions. If a module is
// already in the graph, it keeps that version: go-redis v9.22 brings in testify v1.3.0 through
// go.uber.org/atomic. Otherwise it picks the latest, which may need a newer Go.
func updateGoMod(dest destination, needed []dependency) (changes []string, err error) {
	required := requirements(dest.goMod)
	for _, dep := range needed {
		r, ok := required[dep.path]
		switch {
		case !ok:
			required[dep.path] = newRequirement(dep.path, dep.initial)
			changes = append(changes, fmt.Sprintf("added %s %s%s", dep.path, dep.initial, dep.note))
		case semver.Compare(r.Mod.Version, dep.minimum) < 0:
			required[dep.path] = newRequirement(dep.path, dep.minimum)
			changes = append(changes, fmt.Sprintf("upgraded %s => %s%s",
				dep.path+" "+r.Mod.Version, dep.minimum, dep.note))
		}
	}
	if len(changes) == 0 {
		return nil, nil
	}
	dest.goMod.SetRequireSeparateIndirect(slices.Collect(maps.Values(required)))
	dest.goMod.Cleanup()
	file := filepath.Join(dest.moduleRoot, "go.mod")
	return changes, os.WriteFile(file, modfile.Format(dest.goMod.Syntax), 0o644)
}

// requirements indexes go.mod by module path. Of duplicates it keeps the latest, as Go does.
func requirements(goMod *modfile.File) map[string]*modfile.Require {
	required := map[string]*modfile.Require{}
	for _, r := range goMod.Require {
		other, ok := required[r.Mod.Path]
		if !ok || semver.Compare(r.Mod.Version, other.Mod.Version) > 0 {
			required[r.Mod.Path] = &modfile.Require{Mod: r.Mod, Indirect: r.Indirect}
		}
	}
	return required
}

func newRequirement(path, version string) *modfile.Require {
	return &modfile.Require{Mod: module.Version{Path: path, Version: version}}
}
