package copylock

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"example.com/redislock/internal/tools/gosource"
)

// earlierLock is the lock that a copy succeeds. While both run, they must use the same keys.
type earlierLock struct {
	code   string  // what the copy displaces; empty for a first copy
	prefix *string // nil if there is no such lock, or its prefix cannot be read
	doubt  string  // why that prefix may not give the same keys; empty if it does

	library string // set instead of code if the module uses a library's lock
}

// productionMarker identifies a production lock.
const productionMarker = `*Locker) TryLock(`

// findEarlierLock examines the code that a plan would replace, or that conflicts with the copy.
func findEarlierLock(p *plan) earlierLock {
	displaced := slices.Concat(p.existing, p.conflicting)
	if !slices.ContainsFunc(displaced, isLockCode) && !slices.Contains(displaced, manifestFile) {
		return otherLock(p.dest)
	}
	files := p.dest.goFiles(".")
	maps.DeleteFunc(files, func(name, _ string) bool { return !slices.Contains(displaced, name) })
	for _, name := range p.existing {
		if inCore(name) {
			files[name], _ = gosource.ReadText(p.dest.path(name)) // newPlan has read it.
		}
	}
	e := earlierLock{code: joinCode(files)}

	edited := slices.Concat(p.toBackUp, p.conflicting)
	edited = slices.DeleteFunc(edited, func(name string) bool { return !isLockCode(name) })
	production := strings.Contains(e.code, productionMarker)
	if p.record != nil && len(edited) == 0 {
		e.prefix = &p.record.prefix
		production = p.record.isProduction()
	} else if prefix, ok := readPrefix(files); ok {
		e.prefix = &prefix
	}

	suspects := p.editsThatMayChangeKeys(files, edited)
	switch {
	case e.prefix == nil:
		e.doubt = "the key prefix of the code in DEST could not be read"
	case len(suspects) > 0:
		e.doubt = "the keys of your version of " + strings.Join(suspects, ", ") + " cannot be checked"
	case production && p.bundle.target == "copy":
		e.doubt = "the callers of your production lock may pass WithKeyPrefix"
	case !sameKeyDefinitions(e.code, joinCode(p.bundle.files)):
		e.doubt = "the previous copy builds its keys differently"
	}
	return e
}

// setIfMissing matches the command that a hand-written lock acquires with.
var setIfMissing = regexp.MustCompile(`(?i)setnx|["']nx["']`)

// otherLock looks for a lock that a first copy does not displace, but may be meant to replace.
func otherLock(dest destination) earlierLock {
	files := dest.goFiles(".")
	for _, name := range files.Names() {
		if isLockCode(name) && setIfMissing.MatchString(files[name]) {
			return earlierLock{doubt: name + " uses SET NX, so it may be a lock of your own"}
		}
	}
	return libraryLock(dest.goMod)
}

// lockLibrary matches the modules whose locks have their bare names as keys.
var lockLibrary = regexp.MustCompile(`^github\.com/(go-redsync/redsync|bsm/redislock)(/v\d+)?$`)

func libraryLock(goMod *modfile.File) earlierLock {
	for _, r := range goMod.Require {
		if !r.Indirect && lockLibrary.MatchString(r.Mod.Path) {
			doubt := "your module uses " + r.Mod.Path + ", which adds no key prefix"
			return earlierLock{prefix: new(""), doubt: doubt, library: r.Mod.Path}
		}
	}
	return earlierLock{}
}

// keyDefinition matches a prefix, such as `counterPrefix = "fence:"`, or the method RedisKey. It
// captures the name.
var keyDefinition = regexp.MustCompile(`(\b[a-z]+Prefix|\) RedisKey)(?: = ".*|\([^}]*\})`)

// sameKeyDefinitions reports whether two locks agree on each key that both have. Even unedited
// copies can disagree, if one came from an edited repository.
func sameKeyDefinitions(oldCode, newCode string) bool {
	inBoth := func(text string) bool {
		return strings.Contains(oldCode, text) && strings.Contains(newCode, text)
	}
	for _, match := range keyDefinition.FindAllStringSubmatch(oldCode+newCode, -1) {
		definition, name := match[0], match[1]
		if inBoth(name) && !inBoth(definition+"\n") {
			return false
		}
	}
	return true
}

var alignment = regexp.MustCompile(` +`)

// toCoreNames lets a copy without the shared core be compared with one that has it.
var toCoreNames = strings.NewReplacer("redisKey", "RedisKey", "l.opts.keyPrefix", "o.KeyPrefix")

// joinCode returns the lock's code without gofmt's alignment.
func joinCode(files gosource.Files) (code string) {
	for name, text := range files {
		if isLockCode(name) {
			code += alignment.ReplaceAllString(text, " ")
		}
	}
	return toCoreNames.Replace(code)
}
