package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

// A sourceFile is a Go file, split for comparison.
type sourceFile struct {
	path   string
	header string // up to the end of the package clause
	body   string
	decls  map[string]string // the text of each declaration and its comment, by name
}

func parseFile(dir, name string) (sourceFile, error) {
	path := filepath.Join(dir, name)
	text, err := gosource.ReadText(path)
	if err != nil {
		return sourceFile{}, err
	}
	fset := token.NewFileSet()
	parsed, err := parser.ParseFile(fset, path, text, parser.ParseComments)
	if err != nil {
		return sourceFile{}, err
	}
	offset := fset.File(parsed.Pos()).Offset

	split := offset(parsed.Name.End())
	file := sourceFile{
		path:   path,
		header: text[:split],
		body:   text[split:],
		decls:  map[string]string{},
	}
	for _, decl := range parsed.Decls {
		name, doc := nameAndDoc(decl)
		start := decl.Pos()
		if doc != nil {
			start = doc.Pos()
		}
		file.decls[name] = text[offset(start):offset(decl.End())]
	}
	return file, nil
}

// nameAndDoc returns a declaration's name, such as "lease.renew", and its comment.
func nameAndDoc(decl ast.Decl) (string, *ast.CommentGroup) {
	if fn, ok := decl.(*ast.FuncDecl); ok {
		if fn.Recv == nil {
			return fn.Name.Name, fn.Doc
		}
		receiver := strings.TrimPrefix(types.ExprString(fn.Recv.List[0].Type), "*")
		return receiver + "." + fn.Name.Name, fn.Doc
	}
	group := decl.(*ast.GenDecl)
	for _, spec := range group.Specs {
		switch spec := spec.(type) {
		case *ast.TypeSpec:
			return spec.Name.Name, group.Doc
		case *ast.ValueSpec:
			return spec.Names[0].Name, group.Doc
		}
	}
	return group.Tok.String(), group.Doc
}
