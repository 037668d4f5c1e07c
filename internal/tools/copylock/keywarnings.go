package copylock

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

// These identify a kind of lock in every release.
const (
	productionMarker = `*Locker) TryLock(`
	lockGoMarker     = `(released bool, err error)` // the results of Release
	hashMarker       = `'HSET', key, token`         // chapter 05's lock.go
)

const newPrefixWarning = `
WARNING: the key prefix changes from %q to %q.
`

const ownCodeWarning = `
WARNING: the copy replaces or redeclares code that you wrote or edited.
If that code is part of a lock, the Redis keys may change. Compare them.
`

const unknownKeysWarning = `
WARNING: the Redis keys may change, because the previous copy names them in
another way. Compare them.
`

const twoHolders = `With different keys, an old and a new process can both acquire the same lock.
To change keys safely, see "Changing the key" in docs/migrating.md.
`

const newTypeWarning = `
WARNING: chapter 05's lock.go stores a hash, so it cannot share a key with any
other lock: contended calls would fail with WRONGTYPE. To move from one to the
other, see "Changing the key" in docs/migrating.md.
`

// keyWarning returns "" unless the copy may name or store its keys differently from the code that
// it replaces or redeclares.
func keyWarning(p *plan) (warning string) {
	displaced := slices.Concat(p.existing, p.redeclared)
	if !slices.ContainsFunc(displaced, isCode) {
		return ""
	}
	old := gosource.Files{}
	for _, name := range displaced {
		old[name], _ = gosource.ReadText(p.dest.path(name)) // newPlan has read it without error.
	}
	oldCode, newCode := joinCode(old), joinCode(p.bundle.files)

	previous, known := readPrefix(old)
	if known && previous != p.bundle.prefix {
		warning += fmt.Sprintf(newPrefixWarning, previous, p.bundle.prefix)
	}
	switch {
	case slices.ContainsFunc(p.toBackUp, isCode), slices.ContainsFunc(p.redeclared, isCode):
		warning += ownCodeWarning
	case !known && !sameProductionKeys(oldCode, newCode):
		warning += unknownKeysWarning
	}
	if warning != "" {
		warning += p.bundle.prefixAdvice + twoHolders
	}
	if strings.Contains(oldCode, hashMarker) != strings.Contains(newCode, hashMarker) {
		warning += newTypeWarning
	}
	return warning
}

// keyDefinition captures the name and the value of a prefix, such as `counterPrefix = "fence:"`,
// or of the method redisKey.
var keyDefinition = regexp.MustCompile(`([a-z]+Prefix *[:=]|\) redisKey) *(".*"|\([^}]*\})`)

// sameProductionKeys reports whether both are production locks, and agree on each key that both
// define. Even unedited copies can disagree, if one came from an edited repository.
func sameProductionKeys(oldCode, newCode string) bool {
	if !strings.Contains(oldCode, productionMarker) || !strings.Contains(newCode, productionMarker) {
		return false
	}
	newKeys := keyDefinitions(newCode)
	for name, oldValue := range keyDefinitions(oldCode) {
		if newValue, ok := newKeys[name]; ok && newValue != oldValue {
			return false
		}
	}
	return true
}

func keyDefinitions(code string) map[string]string {
	values := map[string]string{}
	for _, match := range keyDefinition.FindAllStringSubmatch(code, -1) {
		values[match[1]] = match[2]
	}
	return values
}

// joinCode returns the text of the lock's package, without its tests and the monitor.
func joinCode(files gosource.Files) (code string) {
	for _, name := range files.Names() {
		if isCode(name) && path.Dir(name) == "." {
			code += files[name]
		}
	}
	return code
}
