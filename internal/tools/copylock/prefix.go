package copylock

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

const defaultPrefix = "lock:"

// choosePrefix keeps the prefix of an earlier copy, unless KEY_PREFIX is set.
func choosePrefix(dest destination, opts Options) string {
	if opts.KeyPrefix != nil {
		return *opts.KeyPrefix
	}
	if previous, ok := readPrefix(dest.goFiles()); ok {
		return previous
	}
	return defaultPrefix
}

// setPrefix edits the key prefix of lock.go, and the key that its tests expect.
func (b *bundle) setPrefix(prefix string) error {
	if _, fenced := b.files["storage.go"]; fenced && strings.Contains(prefix, "}") {
		return fmt.Errorf("this lock cannot have the key prefix %q: with a closing brace, "+
			"a key and its fencing counter would be in different Redis Cluster slots", prefix)
	}
	for file, lockName := range map[string]string{"lock.go": "", "lock_test.go": "order:1"} {
		oldKey, newKey := strconv.Quote(defaultPrefix+lockName), strconv.Quote(prefix+lockName)
		if strings.Count(b.files[file], oldKey) != 1 {
			return fmt.Errorf("cannot set the key prefix: %s/%s must contain %s exactly once",
				b.sourceDir, file, oldKey)
		}
		b.files[file] = strings.Replace(b.files[file], oldKey, newKey, 1)
	}
	b.advice += fmt.Sprintf("\nA lock named \"invoice\" has the Redis key %q.\n", prefix+"invoice")
	return nil
}

const stringLiteral = `"(?:[^"\\]|\\.)*"` + "|`[^`]*`"

// keyStatement matches `key := "lock:" + name` and `key, token := "lock:"+name,`. It captures the
// prefix, which the user may have deleted.
var keyStatement = regexp.MustCompile(
	`(?m)^\s*key(?:, token)? := (?:(` + stringLiteral + `) *\+ *)?name *(?:,|//|$)`)

// readPrefix returns the key prefix of the lock.go among files, even if it was copied by hand.
func readPrefix(files gosource.Files) (prefix string, ok bool) {
	decls, _ := files.Decls() // After a syntax error, the prefix is unknown.
	var matches [][]string
	for _, d := range decls {
		if isCode(d.File) && (d.Name == "TryLock" || d.Name == "Do") {
			matches = append(matches, keyStatement.FindAllStringSubmatch(d.String(), -1)...)
		}
	}
	if len(matches) != 1 {
		return "", false
	}
	prefix, err := strconv.Unquote(cmp.Or(matches[0][1], `""`))
	return prefix, err == nil
}

const (
	twoHolders = "With different keys, an old and a new process can both acquire the same lock.\n"

	newPrefixWarning = `
WARNING: this update changes the key prefix from %q to %q.
To keep your keys, run the command with FORCE=1 and KEY_PREFIX set to the old
prefix. To change them safely, see "Changing the key" in docs/migrating.md.
` + twoHolders

	unknownPrefixWarning = `
WARNING: this update may change the Redis keys. The new prefix is %q, and
your old lock's prefix could not be read. Compare their keys before you deploy.
If the prefixes differ, run the command with FORCE=1 and KEY_PREFIX set to yours.
` + twoHolders

	editedCodeWarning = `
WARNING: this update may change the Redis keys, because it replaces code that you
wrote or edited. The prefix stays %q. If you changed the keys in any other
way, repeat that edit in the new code before you deploy.
` + twoHolders
)

// prefixWarning returns "" if the plan replaces no lock, or an unedited one with the same prefix.
func prefixWarning(p *plan, prefix string) string {
	if !slices.ContainsFunc(p.existing, isCode) && len(p.conflicts) == 0 {
		return ""
	}
	previous, known := readPrefix(p.dest.goFiles())
	switch {
	case !known:
		return fmt.Sprintf(unknownPrefixWarning, prefix)
	case previous != prefix:
		return fmt.Sprintf(newPrefixWarning, previous, prefix)
	case slices.ContainsFunc(p.toBackUp, isCode) || len(p.conflicts) > 0:
		return fmt.Sprintf(editedCodeWarning, prefix)
	default:
		return ""
	}
}
