package copylock

import (
	"fmt"

	"golang.org/x/mod/modfile"
)

const overrideWarning = `
Your go.work or a replace directive may select another go-redis, and some are
unsafe. After the commands below, run "go list -m ` + goRedisPath + `",
and look up the result under "go-redis versions" in docs/redis-setup.md.
`

const unsafeReplacement = `nothing was changed, because a replace directive selects go-redis %s,
which this lock cannot use safely. See "go-redis versions" in docs/redis-setup.md.
Run this in %s, and then repeat your command:

  go mod edit -dropreplace %s`

// checkReplacement fails if a replace directive would keep the module on an unsuitable go-redis.
func checkReplacement(dest destination, goRedis dependency) error {
	version := safeGoRedis
	if r, ok := requirements(dest.goMod)[goRedisPath]; ok && goRedis.accepts(r.Mod.Version) {
		version = r.Mod.Version
	}
	r := goRedisReplacement(dest.goMod, version)
	if r != nil && r.New.Path == goRedisPath && !goRedis.accepts(r.New.Version) {
		return fmt.Errorf(unsafeReplacement, r.New.Version, dest.moduleRoot, r.Old)
	}
	return nil
}

// goRedisWarning returns "" unless a fork or a workspace hides which go-redis the module uses.
func goRedisWarning(dest destination) string {
	r := goRedisReplacement(dest.goMod, requirements(dest.goMod)[goRedisPath].Mod.Version)
	forked := r != nil && r.New.Path != goRedisPath
	if forked || enclosingWorkspace(dest.moduleRoot) != "" {
		return overrideWarning
	}
	return ""
}

// goRedisReplacement returns the directive that applies to a version of go-redis, or nil. One that
// names the version takes precedence.
func goRedisReplacement(goMod *modfile.File, version string) *modfile.Replace {
	var anyVersion *modfile.Replace
	for _, r := range goMod.Replace {
		if r.Old.Path == goRedisPath && r.Old.Version == version {
			return r
		}
		if r.Old.Path == goRedisPath && r.Old.Version == "" {
			anyVersion = r
		}
	}
	return anyVersion
}
