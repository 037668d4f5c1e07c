package copylock

import (
	"fmt"
	"slices"
)

const twoHolders = "With different keys, an old and a new process can both acquire the same lock.\n"

const newPrefixWarning = `
WARNING: this update changes the key prefix from %q to %q.
` + twoHolders + `To change them safely, see "Changing the key" in docs/migrating.md.
`

const unknownPrefixWarning = `
WARNING: this update may change the Redis keys. The new prefix is %q, and
your old lock's prefix could not be read. Compare their keys before you deploy.
` + twoHolders

const editedCodeWarning = `
WARNING: this update keeps the key prefix %q, but not your other edits.
If you changed the keys in any other way, repeat that edit before you deploy.
` + twoHolders

const customKeysWarning = `
WARNING: this update changes the Redis keys, because your copy has its own key
prefix or an edited redisKey, and the new code does not. Before you deploy:
  - If you only replaced "lock:", pass your prefix to every call of New, as in
    New(rdb, WithKeyPrefix("shop:")).
  - Otherwise, repeat your edit in the new code.
` + twoHolders

const ignoredPrefixWarning = `
WARNING: make lift ignores KEY_PREFIX. A production lock has the prefix "lock:",
unless you pass WithKeyPrefix(%q) to New.
`

// Each command has its own remedy for a changed prefix.
const (
	copyRemedy = "To keep the old prefix, set KEY_PREFIX to it and run the command with FORCE=1.\n"
	liftRemedy = "To keep the old prefix, pass it to every call of New, with WithKeyPrefix.\n"
)

// prefixWarning returns "" if the plan replaces no lock, or an unedited lock.go with that prefix.
func prefixWarning(p *plan, prefix, remedy string) string {
	if !slices.ContainsFunc(p.existing, isCode) && len(p.conflicts) == 0 {
		return ""
	}
	previous, known := readPrefix(p.dest.goFiles())
	switch {
	case !known:
		return fmt.Sprintf(unknownPrefixWarning, prefix) + remedy
	case previous != prefix:
		return fmt.Sprintf(newPrefixWarning, previous, prefix) + remedy
	case slices.ContainsFunc(p.toBackUp, isCode) || len(p.conflicts) > 0:
		return fmt.Sprintf(editedCodeWarning, prefix)
	default:
		return ""
	}
}

// liftKeyWarning is like prefixWarning, but can also compare two production locks.
func liftKeyWarning(p *plan) string {
	old := p.dest.goFiles()
	if !containsCode(old, productionMarker) {
		return prefixWarning(p, defaultPrefix, liftRemedy)
	}
	if len(p.existing) > 0 && hasCustomKeys(old) && !hasCustomKeys(p.bundle.files) {
		return customKeysWarning
	}
	return ""
}
