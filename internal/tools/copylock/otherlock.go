package copylock

import (
	"regexp"

	"golang.org/x/mod/modfile"
)

// setIfMissing matches the command that a hand-written lock acquires with.
var setIfMissing = regexp.MustCompile(`(?i)setnx|["']nx["']`)

// handWrittenLock returns a file in DEST that a first copy may be meant to replace, or "".
func (p *plan) handWrittenLock() string {
	files := p.dest.goFiles(".")
	for _, name := range files.Names() {
		if isCode(name) && files[name] != p.bundle.files[name] && setIfMissing.MatchString(files[name]) {
			return name
		}
	}
	return ""
}

// bareKeyLibrary matches the modules whose locks have their bare names as keys.
var bareKeyLibrary = regexp.MustCompile(`^github\.com/(go-redsync/redsync|bsm/redislock)(/v\d+)?$`)

// lockLibrary returns a module that a first copy may be meant to replace, or "".
func lockLibrary(goMod *modfile.File) string {
	for _, r := range goMod.Require {
		if !r.Indirect && bareKeyLibrary.MatchString(r.Mod.Path) {
			return r.Mod.Path
		}
	}
	return ""
}
