package copylock

import (
	"fmt"
	"go/version"
	"os"
	"path/filepath"

	"golang.org/x/mod/semver"
)

// minGo is the oldest Go that go-redis supports. Copied code must compile with it.
const minGo = "1.24"

// dependency is a module that copied code imports.
type dependency struct {
	name       string
	module     string
	minVersion string
	get        string // for go get; pinned because the latest version may require a newer Go
}

var (
	goRedis = dependency{
		name:       "go-redis",
		module:     "github.com/redis/go-redis/v9",
		minVersion: "v9.19.0",
		get:        "github.com/redis/go-redis/v9@v9.22.0",
	}
	miniredis = dependency{
		name:       "miniredis (tests only)",
		module:     "github.com/alicebob/miniredis/v2",
		minVersion: "v2.40.0",
		get:        "github.com/alicebob/miniredis/v2@v2.40.0",
	}
	testify = dependency{
		name:       "testify (tests only)",
		module:     "github.com/stretchr/testify",
		minVersion: "v1.12.1",
		get:        "github.com/stretchr/testify/require@v1.12.1",
	}
	prometheus = dependency{
		name:       "Prometheus client",
		module:     "github.com/prometheus/client_golang",
		minVersion: "v1.20.0",
		get:        "github.com/prometheus/client_golang/prometheus@v1.23.2",
	}
)

// checkDependencies compares the destination's go.mod with what the copy needs, and returns the
// commands that add what is missing. It never suggests a downgrade.
func checkDependencies(dest destination, needed []dependency) (notes, commands []string) {
	required := map[string]string{}
	for _, r := range dest.goMod.Require {
		required[r.Mod.Path] = r.Mod.Version
	}
	for _, dep := range needed {
		note := fmt.Sprintf("%s: needs %s or later", dep.name, dep.minVersion)
		current := required[dep.module]
		if current != "" {
			note += "; you have " + current
		}
		notes = append(notes, note)
		if semver.Compare(current, dep.minVersion) < 0 {
			commands = append(commands, "go get "+dep.get)
		}
	}
	if line := dest.goMod.Go; line != nil && version.Compare("go"+line.Version, "go"+minGo) < 0 {
		notes = append(notes, fmt.Sprintf(
			"Go: needs %s or later; your go.mod says %s, and go get will raise it",
			minGo, line.Version))
	}
	if _, err := os.Stat(filepath.Join(dest.moduleRoot, "vendor", "modules.txt")); err == nil {
		commands = append(commands, "go mod vendor")
	}
	return notes, commands
}
