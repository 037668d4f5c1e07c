package copylock

import (
	"maps"
	"regexp"
	"strings"

	"golang.org/x/mod/modfile"

	"example.com/redislock/internal/tools/gosource"
)

// earlierLock is the lock that a copy succeeds. While both run, they must use the same keys.
type earlierLock struct {
	files      gosource.Files // the code that the copy displaces
	prefix     *string        // nil if there is no such lock, or its prefix cannot be read
	prefixFile string         // where the prefix was read; empty for a library's
	doubt      string         // why that prefix may not give the same keys; empty if it does

	library string // set instead of files if the module uses a library's lock
}

// findEarlierLock examines the code that a plan would replace, or that conflicts with the copy.
func findEarlierLock(p *plan) earlierLock {
	e := earlierLock{files: p.displacedCode()}
	if len(e.files) == 0 && !p.findsCopy() {
		return otherLock(p.dest)
	}
	if prefix, file, ok := readPrefix(e.files); ok {
		e.prefix, e.prefixFile = &prefix, file
	} else if record := p.dest.copied.record; record != nil && p.dest.copied.matchesAll(e.files) {
		e.prefix, e.prefixFile = &record.prefix, manifestFile
	} else {
		e.doubt = "the key prefix of the code in DEST could not be read"
	}
	return e
}

func (p *plan) displacedCode() gosource.Files {
	files := maps.Clone(p.existing)
	for _, name := range p.conflicting {
		files[name], _ = gosource.ReadText(p.dest.path(name)) // findConflicts has read it.
	}
	maps.DeleteFunc(files, func(name, text string) bool {
		return !isLockCode(name) || isOnlyAnInterface(text)
	})
	return files
}

var (
	interfaceType = regexp.MustCompile(`\binterface\s*\{`)
	functionStart = regexp.MustCompile(`(?m)^func\b`)
)

// isOnlyAnInterface reports whether a file describes a lock, but cannot implement one.
func isOnlyAnInterface(text string) bool {
	return interfaceType.MatchString(text) && !functionStart.MatchString(text)
}

// productionMarker identifies a production lock.
const productionMarker = `*Locker) TryLock(`

// whyKeysMayDiffer returns "" if the same prefix gives the earlier lock and the bundle the same
// keys. An edit counts even if it will stay, because the new code around it may bypass it.
func (p *plan) whyKeysMayDiffer() string {
	code, record := joinCode(p.earlier.files), p.dest.copied.record
	production := strings.Contains(code, productionMarker) || record != nil && record.isProduction()
	suspects := p.editsThatMayChangeKeys()
	switch {
	case len(suspects) > 0:
		return "the keys of your version of " + strings.Join(suspects, ", ") + " cannot be checked"
	case production && p.bundle.target == "copy":
		return "the callers of your production lock may pass WithKeyPrefix"
	case !p.bundle.has(p.earlier.files) && !sameKeyDefinitions(code, joinCode(p.bundle.files)):
		return "the previous copy builds its keys differently"
	default:
		return ""
	}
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

// joinCode returns the lock's code without its comments and gofmt's alignment.
func joinCode(files gosource.Files) (code string) {
	for name, text := range files {
		if isLockCode(name) {
			code += alignment.ReplaceAllString(withoutComments(text), " ")
		}
	}
	return toCoreNames.Replace(strings.ReplaceAll(code, " \n", "\n"))
}
