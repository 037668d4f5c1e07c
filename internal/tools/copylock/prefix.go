package copylock

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

const defaultPrefix = "lock:"

var errPrefixNeeded = errors.New("nothing was changed, because your copy's key prefix " +
	"could not be read: repeat the command with KEY_PREFIX set to that prefix")

// choosePrefix keeps the prefix of an earlier copy, unless KEY_PREFIX is set.
func choosePrefix(dest destination, opts Options) (string, error) {
	if opts.KeyPrefix != nil {
		return *opts.KeyPrefix, nil
	}
	files := dest.goFiles()
	if previous, ok := readPrefix(files); ok {
		return previous, nil
	}
	if opts.Force && strings.Contains(joinCode(files), lockGoMarker) {
		return "", errPrefixNeeded
	}
	return defaultPrefix, nil
}

// setPrefix edits the key prefix of lock.go, and the key that its tests expect.
func (b *bundle) setPrefix(prefix string) error {
	if _, fenced := b.files["storage.go"]; fenced && strings.Contains(prefix, "}") {
		return fmt.Errorf("this lock cannot have the key prefix %q: with a closing brace, "+
			"a key and its fencing counter would be in different Redis Cluster slots", prefix)
	}
	b.prefix = prefix
	return errors.Join(
		b.replaceString("lock.go", defaultPrefix, prefix),
		b.replaceString("lock_test.go", defaultPrefix+"order:1", prefix+"order:1"),
	)
}

// replaceString changes the value of a string literal that occurs once in a file.
func (b *bundle) replaceString(file, from, to string) error {
	if strings.Count(b.files[file], strconv.Quote(from)) != 1 {
		return fmt.Errorf("%s/%s must contain %q exactly once", b.sourceDir, file, from)
	}
	b.files[file] = strings.Replace(b.files[file], strconv.Quote(from), strconv.Quote(to), 1)
	return nil
}

const stringLiteral = `"(?:[^"\\]|\\.)*"` + "|`[^`]*`"

// keyStatement matches `key := "lock:" + name` and `key, token := "lock:"+name,`. It captures the
// prefix, which the user may have deleted.
var keyStatement = regexp.MustCompile(
	`(?m)^\s*key(?:, token)? := (?:(` + stringLiteral + `) *\+ *)?name *(?:,|//|$)`)

// readPrefix returns the key prefix of the lock.go among files, even if it was copied by hand.
func readPrefix(files gosource.Files) (prefix string, ok bool) {
	var literals []string
	for name, text := range files {
		if isCode(name) {
			literals = append(literals, prefixLiterals(text)...)
		}
	}
	if len(slices.Compact(literals)) != 1 { // There is none, or they disagree.
		return "", false
	}
	prefix, err := strconv.Unquote(literals[0])
	return prefix, err == nil
}

// prefixLiterals returns the quoted prefixes in a file's TryLock and Do.
func prefixLiterals(text string) (literals []string) {
	decls, _ := gosource.Files{"": text}.Decls() // After a syntax error, the prefix is unknown.
	for _, d := range decls {
		if d.Name != "TryLock" && d.Name != "Do" {
			continue
		}
		for _, match := range keyStatement.FindAllStringSubmatch(d.String(), -1) {
			literals = append(literals, cmp.Or(match[1], `""`))
		}
	}
	return literals
}
