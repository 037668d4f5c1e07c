package copylock

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

const defaultPrefix = "lock:"

// setPrefix edits the key prefix of the lock and the monitor, and the keys that the tests use.
func (b *bundle) setPrefix(prefix string) error {
	if original, _, ok := readPrefix(b.files); !ok || original != defaultPrefix {
		return fmt.Errorf("the key prefix in %s is no longer %q: "+
			"undo that edit, and set KEY_PREFIX instead", b.sourceDir, defaultPrefix)
	}
	if _, fenced := b.files["storage.go"]; fenced && strings.Contains(prefix, "}") {
		return fmt.Errorf("this lock cannot have the key prefix %q: with a closing brace, "+
			"a key and its fencing counter would be in different Redis Cluster slots", prefix)
	}
	b.prefix = prefix
	inCode := strings.NewReplacer(
		`"lock:"`, strconv.Quote(prefix),
		`"lock:*"`, fmt.Sprintf("KeyPattern(%q)", prefix), // the monitor's default
	)
	inTests := strings.NewReplacer(
		`"lock:order:1"`, strconv.Quote(prefix+"order:1"),
		`"lock:smoke-test"`, strconv.Quote(prefix+"smoke-test"),
	)
	for name, text := range b.files {
		if isCode(name) {
			b.files[name] = inCode.Replace(text)
		} else if path.Ext(name) == ".go" {
			b.files[name] = inTests.Replace(text)
		}
	}
	return nil
}

const stringLiteral = `"(?:[^"\\]|\\.)*"` + "|`[^`]*`"

// keyStatement matches `key := "lock:" + name` and `key, token := "lock:"+name,`, even if the user
// has deleted the prefix.
var keyStatement = regexp.MustCompile(
	`(?m)^\s*key(?:, token)? := (?:(` + stringLiteral + `) *\+ *)?name *(?:,|$)`)

var prefixField = regexp.MustCompile(`[kK]eyPrefix: *(` + stringLiteral + `),`)

// prefixPatterns capture the prefix in the functions that can define it.
var prefixPatterns = map[string]*regexp.Regexp{
	// lock.go
	"Do":      keyStatement,
	"TryLock": keyStatement,
	// A production lock
	"DefaultOptions": prefixField,
	"defaultOptions": prefixField, // in a copy without the shared core
}

// readPrefix returns the key prefix of the lock among files, even if it was copied by hand, and a
// file that defines it.
func readPrefix(files gosource.Files) (prefix, file string, ok bool) {
	var prefixes []string
	for _, d := range lockDecls(files) {
		for _, literal := range prefixLiterals(d) {
			prefix, err := strconv.Unquote(literal)
			if err != nil {
				return "", "", false
			}
			prefixes = append(prefixes, prefix)
			file = d.File
		}
	}
	if len(slices.Compact(prefixes)) != 1 { // There is none, or they disagree.
		return "", "", false
	}
	return prefixes[0], file, true
}

// prefixLiterals returns the quoted prefixes that a declaration defines.
func prefixLiterals(d gosource.Decl) (literals []string) {
	pattern, ok := prefixPatterns[d.Name]
	if !ok {
		return nil
	}
	for _, match := range pattern.FindAllStringSubmatch(withoutComments(d.String()), -1) {
		literals = append(literals, cmp.Or(match[1], `""`))
	}
	return literals
}

// literalOrComment includes the literals, because they can contain "//".
var literalOrComment = regexp.MustCompile(stringLiteral + `|'(?:[^'\\]|\\.)*'|//.*|/\*(?s:.*?)\*/`)

func withoutComments(code string) string {
	return literalOrComment.ReplaceAllStringFunc(code, func(match string) string {
		if strings.HasPrefix(match, "/") {
			return " "
		}
		return match
	})
}
