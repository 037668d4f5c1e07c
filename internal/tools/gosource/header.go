package gosource

import (
	"go/ast"
	"go/parser"
	"go/token"
)

// PackageName returns the name in a Go file's package clause, or "" if it has none.
func PackageName(text string) string {
	file, err := parseHeader(text)
	if err != nil {
		return ""
	}
	return file.Name.Name
}

// RenamePackage replaces the name in a Go file's package clause, if it has one.
func RenamePackage(text, name string) string {
	file, err := parseHeader(text)
	if err != nil {
		return text
	}
	return text[:offset(file.Name.Pos())] + name + text[offset(file.Name.End()):]
}

func parseHeader(text string) (*ast.File, error) {
	return parser.ParseFile(token.NewFileSet(), "", text, parser.PackageClauseOnly)
}
