package copylock

import (
	"cmp"
	"go/scanner"
	"go/token"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

const customKeysWarning = `
WARNING: this update changes the Redis keys, because your copy has its own key
prefix or an edited redisKey, and the new code does not. Before you deploy:
  - If you only replaced "lock:", pass your prefix to every call of New, as in
    New(rdb, WithKeyPrefix("shop:")).
  - Otherwise, repeat your edit in the new code.
` + twoHolders

// keyCode lists the code with which any release has named its keys. A package that contains the
// marker uses the default keys only if it also contains one of the originals.
var keyCode = []struct {
	marker    string
	originals []string
}{
	{`*Locker) TryLock(`, []string{
		`func redisKey(key string) string { return "lock:" + key }`,
		`redisKey(name string) string { return l.opts.keyPrefix + name }`,
	}},
	{`l.opts.keyPrefix`, []string{`keyPrefix: "lock:",`}},
	{`counterPrefix`, []string{`counterPrefix = "fence:"`}},
	{`queuePrefix`, []string{`queuePrefix = "queue:"`}},
	{`entriesPrefix`, []string{`entriesPrefix = "places:"`}},

	// A production lock can replace a lock.go.
	{`var ErrLost = errors.New("lock lost")`, []string{
		`key := "lock:" + name`,
		`key, token := "lock:"+name,`,
	}},

	// 9324c4e and e31c5a0 had no constants for these prefixes.
	{`func countKey(`, []string{`return "fence:{" + lock + "}"`}},
	{`func withQueue(`, []string{`beside("queue:", key)), any(beside("places:", key)`}},
}

// hasCustomKeys reports whether files contain a lock whose key code has been edited.
func hasCustomKeys(files gosource.Files) bool {
	var code strings.Builder
	for name, text := range files {
		if isCode(name) {
			code.WriteString(tokens(text))
		}
	}
	contains := func(part string) bool { return strings.Contains(code.String(), tokens(part)) }
	for _, c := range keyCode {
		if contains(c.marker) && !slices.ContainsFunc(c.originals, contains) {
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
