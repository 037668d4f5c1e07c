package copylock

import (
	"fmt"
	"regexp"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"
)

const (
	goRedisPath    = "github.com/redis/go-redis/v9"
	miniredisPath  = "github.com/alicebob/miniredis/v2"
	testifyPath    = "github.com/stretchr/testify"
	prometheusPath = "github.com/prometheus/client_golang"
)

// dependency is a module that copied code imports. `.ci/run lift` tests each version.
type dependency struct {
	path    string
	minimum string
	upgrade string // replaces a requirement below the minimum
	initial string // is added if there is no requirement
	note    string
}

func lockGoDependencies(goMod *modfile.File) []dependency {
	return []dependency{
		{goRedisPath, "v9.7.3", "v9.7.3", newestGoRedis(goMod), ""},
		{miniredisPath, "v2.17.0", "v2.17.0", "v2.38.0", " (tests only)"},
		{testifyPath, "v1.8.0", "v1.8.0", "v1.11.1", " (tests only)"},
	}
}

var productionDependencies = []dependency{
	{goRedisPath, "v9.24.0", "v9.24.1", "v9.24.1", ""},
	{miniredisPath, "v2.30.0", "v2.30.0", "v2.38.0", " (tests only)"},
	{testifyPath, "v1.7.1", "v1.7.1", "v1.11.1", " (tests only)"},
}

var prometheus = dependency{prometheusPath, "v1.20.0", "v1.20.0", "v1.23.2", ""}

// newestGoRedis returns the newest tested go-redis that the module's Go can build.
func newestGoRedis(goMod *modfile.File) string {
	if goLineAtLeast(goMod, "1.26") {
		return "v9.24.1"
	}
	return "v9.22.0"
}

// goLineFor returns the oldest go line that suits both the locks and a version of go-redis.
func goLineFor(goRedis string) string {
	if semver.Compare(goRedis, "v9.23.0") >= 0 {
		return "1.26.0"
	}
	return "1.24"
}

const handoffWarning = `
On Redis Cloud or Enterprise, go-redis %s can admit two holders. There, use
v9.24+ (needs Go 1.26), or set MaintNotificationsConfig's mode to ModeDisabled.
`

const overrideWarning = `
Your go.work or a replace directive may select another go-redis, and some are
unsafe. After the commands below, run "go list -m ` + goRedisPath + `",
and look up the result under "go-redis versions" in docs/production.md.
`

// replacesGoRedis matches the text of a go.mod, because ParseLax skips replace directives.
var replacesGoRedis = regexp.MustCompile(`(?m)^(replace |\t)` + goRedisPath + ` (\S+ )?=>`)

// goRedisWarning returns "" unless the go-redis of an updated go.mod may mix up replies.
func goRedisWarning(dest destination) (warning string) {
	version := requirements(dest.goMod)[goRedisPath].Mod.Version
	if semver.Compare(version, "v9.16.0") >= 0 && semver.Compare(version, "v9.24.0") < 0 {
		warning += fmt.Sprintf(handoffWarning, semver.MajorMinor(version))
	}
	replaced := replacesGoRedis.Match(modfile.Format(dest.goMod.Syntax))
	if replaced || enclosingWorkspace(dest.moduleRoot) != "" {
		warning += overrideWarning
	}
	return warning
}

// oldClientWarning returns "" unless the module uses only an earlier major version of go-redis.
func oldClientWarning(goMod *modfile.File) string {
	if v9, ok := requirements(goMod)[goRedisPath]; ok && !v9.Indirect {
		return ""
	}
	for _, r := range goMod.Require {
		if strings.HasPrefix(r.Mod.Path+"/", "github.com/go-redis/redis/") {
			return "\nThe lock needs a go-redis v9 client, not one from " + r.Mod.Path + ".\n"
		}
	}
	return ""
}
