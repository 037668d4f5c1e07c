package copylock

import (
	"cmp"
	"go/scanner"
	"go/token"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

// Every release of a production lock, or of a lock.go, contains its marker.
const (
	productionMarker = `*Locker) TryLock(`
	lockGoMarker     = `(released bool, err error)` // the results of Release
)

// keyCode lists the code with which any release has named its keys. A package that contains the
// marker uses the default keys only if it also contains one of the originals.
var keyCode = []struct {
	marker    string
	originals []string
}{
	{productionMarker, []string{
		`func redisKey(key string) string { return "lock:" + key }`,
		`redisKey(name string) string { return l.opts.keyPrefix + name }`,
	}},
	{`l.opts.keyPrefix`, []string{`keyPrefix: "lock:",`}},
	{`counterPrefix`, []string{`counterPrefix = "fence:"`}},
	{`queuePrefix`, []string{`queuePrefix = "queue:"`}},
	{`entriesPrefix`, []string{`entriesPrefix = "places:"`}},

	// 9324c4e and e31c5a0 had no constants for these prefixes.
	{`func countKey(`, []string{`return "fence:{" + lock + "}"`}},
	{`func withQueue(`, []string{`beside("queue:", key)), any(beside("places:", key)`}},
}

// hasCustomKeys reports whether files contain a production lock whose key code has been edited.
func hasCustomKeys(files gosource.Files) bool {
	contains := func(part string) bool { return containsCode(files, part) }
	for _, c := range keyCode {
		if contains(c.marker) && !slices.ContainsFunc(c.originals, contains) {
			return true
		}
	}
	return false
}

// containsCode reports whether a file other than a test contains part, in any layout.
func containsCode(files gosource.Files, part string) bool {
	for name, text := range files {
		if isCode(name) && strings.Contains(tokens(text), tokens(part)) {
			return true
		}
	}
	return false
}

// tokens returns Go code without its comments and layout. The code need not compile.
func tokens(text string) string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(text)), []byte(text), nil, 0)
	var out strings.Builder
	for {
		_, tok, literal := s.Scan()
		if tok == token.EOF {
			return out.String() + " "
		}
		if tok != token.SEMICOLON {
			out.WriteString(" " + cmp.Or(literal, tok.String()))
		}
	}
}
