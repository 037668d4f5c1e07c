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

// isEdited reports whether a file is neither what was copied, nor what would be.
func (p *plan) isEdited(name, text string) bool {
	ours, inBundle := p.bundle.files[name]
	return !p.dest.copied.matches(name, text) && !(inBundle && text == ours)
}

func (p *plan) editedFiles(files gosource.Files) []string {
	return slices.DeleteFunc(files.Names(), func(name string) bool {
		return !p.isEdited(name, files[name])
	})
}

// keepsEdit reports whether the user has edited a file whose original is still the same.
func (p *plan) keepsEdit(name string) bool {
	if p.dest.copied.damaged || !p.isEdited(name, p.existing[name]) {
		return false
	}
	if isLockCode(name) && p.earlier.prefix == nil {
		return false // KEY_PREFIX then stands for all that the user's code puts before a name.
	}
	return p.wasCopied(name, p.bundle.files[name])
}

// editsThatMayChangeKeys returns the edited files that may affect a key other than by its prefix.
func (p *plan) editsThatMayChangeKeys() (suspects []string) {
	for _, name := range p.editedFiles(p.earlier.files) {
		text := p.earlier.files[name]
		if !p.wasCopied(name, text) && (!p.bundle.hasAllKeyCode(text) || p.ownCodeSetsPrefix()) {
			suspects = append(suspects, name)
		}
	}
	return suspects
}

// ownCodeSetsPrefix reports whether the user has added a file that mentions the key prefix to one
// of the lock's packages. Any edit may then call it.
func (p *plan) ownCodeSetsPrefix() bool {
	for _, dir := range dirsOf(p.earlier.files.Names()) {
		for name, text := range p.dest.goFiles(dir) {
			_, copied := p.existing[name]
			if !copied && isCode(name) && strings.Contains(tokens(text), "KeyPrefix") {
				return true
			}
		}
	}
	return false
}

// wasCopied reports whether the earlier copy got this text, apart from its origin line and a key
// prefix that it defines.
func (p *plan) wasCopied(name, text string) bool {
	// A search and replace of the default prefix may have changed the record too.
	versions := append(withPrefix(text, defaultPrefix), text)
	if record := p.dest.copied.record; record != nil {
		versions = append(versions, withPrefix(text, record.prefix)...)
	}
	origins := []string{
		originLine.FindString(p.existing[name]), originLine.FindString(p.bundle.files[name]),
	}
	for _, text := range versions {
		for _, origin := range origins {
			if p.dest.copied.matches(name, originLine.ReplaceAllLiteralString(text, origin)) {
				return true
			}
		}
	}
	return false
}

// withPrefix returns the ways in which a file that defines the key prefix could have had another.
func withPrefix(text, prefix string) (versions []string) {
	decls, _ := gosource.Files{"": text}.Decls()
	for _, d := range decls {
		for _, literal := range prefixLiterals(d) {
			inCode := d.Replace(strings.Replace(d.String(), literal, strconv.Quote(prefix), 1))
			inCommentsToo := strings.ReplaceAll(text, literal, strconv.Quote(prefix))
			versions = append(versions, inCode, inCommentsToo)
		}
	}
	return versions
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
	code := withoutComments(d.String())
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
