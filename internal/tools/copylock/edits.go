package copylock

import (
	"cmp"
	"go/scanner"
	"go/token"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

// editsThatMayChangeKeys returns the edited files that may affect a key other than by its prefix.
func (p *plan) editsThatMayChangeKeys(files gosource.Files, edited []string) (suspects []string) {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(edited))) {
		text := files[name]
		if !p.onlyPrefixWasEdited(name, text) && !p.bundle.hasAllKeyCode(text) {
			suspects = append(suspects, name)
		}
	}
	return suspects
}

// onlyPrefixWasEdited reports whether restoring a file's prefix restores its checksum.
func (p *plan) onlyPrefixWasEdited(name, text string) bool {
	original := strconv.Quote(defaultPrefix)
	if p.record != nil {
		original = strconv.Quote(p.record.prefix)
	}
	decls, _ := gosource.Files{"": text}.Decls()
	for _, d := range decls {
		for _, edited := range prefixLiterals(d) {
			inCode := d.Replace(strings.Replace(d.String(), edited, original, 1))
			inCommentsToo := strings.ReplaceAll(text, edited, original)
			if p.isUnmodified(name, inCode) || p.isUnmodified(name, inCommentsToo) {
				return true
			}
		}
	}
	return false
}

var keyWord = regexp.MustCompile(`(?i)key|name|prefix`)

// hasAllKeyCode reports whether the bundle has every declaration of a file that handles keys or
// names, apart from their comments, layout and key prefix.
func (b *bundle) hasAllKeyCode(text string) bool {
	decls, err := gosource.Files{"": text}.Decls()
	if err != nil {
		return false
	}
	copied := map[string]bool{}
	for _, d := range lockDecls(b.files) {
		copied[essence(d)] = true
	}
	return !slices.ContainsFunc(decls, func(d gosource.Decl) bool {
		code := essence(d)
		return keyWord.MatchString(code) && !copied[code]
	})
}

// essence returns a declaration without its comments, layout and key prefix.
func essence(d gosource.Decl) string {
	code := d.String()
	if pattern, ok := prefixPatterns[d.Name]; ok {
		code = pattern.ReplaceAllString(code, " _ ")
	}
	return tokens(code)
}

// tokens returns Go code without its comments and layout. Commas count as layout, because wrapping
// a line can add one.
func tokens(text string) string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(text)), []byte(text), nil, 0)
	var out strings.Builder
	for {
		_, tok, literal := s.Scan()
		if tok == token.EOF {
			return out.String()
		}
		if tok != token.SEMICOLON && tok != token.COMMA {
			out.WriteString(" " + cmp.Or(literal, tok.String()))
		}
	}
}
