package gosource

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"strings"
)

// ErrNotFound is returned by [Files.Find] when nothing has the requested name.
var ErrNotFound = errors.New("no declaration named")

// Decl is a top-level declaration, or one entry of a parenthesised const, var or type group.
type Decl struct {
	Name     string // "newToken", or "Lock.Unlock" for a method
	File     string
	FileText string
	Node     ast.Node

	// Byte offsets into FileText. DocStart equals Start if there is no doc comment.
	DocStart, Start, End int

	value ast.Expr // the initial value of a constant or variable, if any
}

// String returns the declaration without its doc comment.
func (d Decl) String() string { return d.FileText[d.Start:d.End] }

// WithDoc returns the declaration with its doc comment.
func (d Decl) WithDoc() string {
	lineStart := strings.LastIndex(d.FileText[:d.DocStart], "\n") + 1
	return Dedent(d.FileText[lineStart:d.End])
}

// Mentions reports whether an identifier occurs in the declaration.
func (d Decl) Mentions(name string) bool {
	for node := range ast.Preorder(d.Node) {
		if ident, ok := node.(*ast.Ident); ok && ident.Name == name {
			return true
		}
	}
	return false
}

// Replace returns the whole file with text in place of the declaration.
func (d Decl) Replace(text string) string {
	return d.FileText[:d.Start] + text + d.FileText[d.End:]
}

// Find returns the declaration of a name. A method is named "Lock.Unlock", or just "Unlock" if
// that is unambiguous.
func (f Files) Find(name string) (Decl, error) {
	decls, err := f.Decls()
	if err != nil {
		return Decl{}, err
	}
	var matches, methods []Decl
	for _, d := range decls {
		if d.Name == name {
			matches = append(matches, d)
		} else if strings.HasSuffix(d.Name, "."+name) {
			methods = append(methods, d)
		}
	}
	if len(matches) == 0 {
		matches = methods
	}
	switch len(matches) {
	case 0:
		return Decl{}, fmt.Errorf("%w %s", ErrNotFound, name)
	case 1:
		return matches[0], nil
	default:
		return Decl{}, fmt.Errorf("%s is ambiguous: it matches %s in %s and %s in %s",
			name, matches[0].Name, matches[0].File, matches[1].Name, matches[1].File)
	}
}

// Decls returns all declarations, ordered by file name and position.
func (f Files) Decls() ([]Decl, error) {
	var decls []Decl
	for _, name := range f.Names() {
		const mode = parser.ParseComments | parser.SkipObjectResolution
		syntax, err := parser.ParseFile(token.NewFileSet(), name, f[name], mode)
		if err != nil {
			return nil, err
		}
		for _, top := range syntax.Decls {
			decls = append(decls, split(name, f[name], top)...)
		}
	}
	return decls, nil
}

// offset converts a position to a byte offset. Each file is parsed with a FileSet of its own, in
// which positions start at 1.
func offset(pos token.Pos) int { return int(pos) - 1 }

// split returns one Decl for each name that top declares.
func split(file, text string, top ast.Decl) []Decl {
	newDecl := func(name string, node ast.Node, doc *ast.CommentGroup) Decl {
		if group, ok := top.(*ast.GenDecl); ok && !group.Lparen.IsValid() {
			node, doc = group, group.Doc // include the keyword
		}
		d := Decl{
			Name: name, File: file, FileText: text, Node: node,
			DocStart: offset(node.Pos()), Start: offset(node.Pos()), End: offset(node.End()),
		}
		if doc != nil {
			d.DocStart = offset(doc.Pos())
		}
		return d
	}

	if fn, ok := top.(*ast.FuncDecl); ok {
		return []Decl{newDecl(funcName(fn), fn, fn.Doc)}
	}
	var decls []Decl
	for _, spec := range top.(*ast.GenDecl).Specs {
		switch spec := spec.(type) {
		case *ast.TypeSpec:
			decls = append(decls, newDecl(spec.Name.Name, spec, spec.Doc))
		case *ast.ValueSpec:
			for i, name := range spec.Names {
				d := newDecl(name.Name, spec, spec.Doc)
				if i < len(spec.Values) {
					d.value = spec.Values[i]
				}
				decls = append(decls, d)
			}
		}
	}
	return decls
}

func funcName(fn *ast.FuncDecl) string {
	if fn.Recv.NumFields() == 0 {
		return fn.Name.Name
	}
	receiver := strings.TrimPrefix(types.ExprString(fn.Recv.List[0].Type), "*")
	receiver, _, _ = strings.Cut(receiver, "[") // drop type parameters
	return receiver + "." + fn.Name.Name
}
