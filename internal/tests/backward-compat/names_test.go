package main

import (
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gotest"
	"example.com/redislock/internal/tools/repo"
)

// publicPackages are the directories that other modules import.
var publicPackages = []string{
	"01-naive-setnx", "02-set-nx-px", "03-safe-release", "04-watchdog", "04-watchdog/fair",
	"05-reentrant", "06-redlock", "07-failover-demo", "07-failover-demo/monitor",
	"03-safe-release/production", "04-watchdog/production", "05-reentrant/production",
	"06-redlock/production", "07-failover-demo/production",
	"docs/locktest", "docs/production", "docs/fencing", "docs/around/seat", "docs/around/shared",
}

// A program that uses the names on the latest release's pages compiles with the current code.
func TestNamesOnReleasedPagesCompile(t *testing.T) {
	root := rootWithHistory(t)
	current := currentPackages(t, root)
	tree, err := (&repo.Repo{Root: root}).Archive(releases[len(releases)-1])
	require.NoError(t, err)
	shown := wordsOnPages(t, tree)
	for _, dir := range publicPackages {
		t.Run(dir, func(t *testing.T) {
			released := loadDeclarations(t, tree, dir, current)
			typeCheck(t, programUsing(released, shown), current)
		})
	}
}

// wordsOnPages returns the capitalized words of all Markdown files, and so every exported name that
// they show.
func wordsOnPages(t *testing.T, tree fs.FS) map[string]bool {
	capitalized := regexp.MustCompile(`\b[A-Z]\w*`)
	words := map[string]bool{}
	for _, page := range readFiles(t, tree, "*.md", "*/*.md", "*/*/*.md") {
		for _, word := range capitalized.FindAllString(page, -1) {
			words[word] = true
		}
	}
	require.Contains(t, words, "TryLock")
	return words
}

// currentPackages compiles the public packages, and returns an importer for them and their
// dependencies.
func currentPackages(t *testing.T, root string) types.Importer {
	args := []string{"list", "-export", "-deps", gotest.QuickBuild, "-f={{.ImportPath}} {{.Export}}"}
	for _, dir := range publicPackages {
		args = append(args, "./"+dir)
	}
	list, err := output(root, "go", args...)
	require.NoError(t, err)
	exportFiles := map[string]string{}
	for line := range strings.Lines(string(list)) {
		importPath, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exportFiles[importPath] = file
	}
	open := func(importPath string) (io.ReadCloser, error) {
		return os.Open(exportFiles[importPath])
	}
	return importer.ForCompiler(token.NewFileSet(), "gc", open)
}

// loadDeclarations returns the package in a directory of a release.
func loadDeclarations(t *testing.T, tree fs.FS, dir string, imports types.Importer) *types.Package {
	fset := token.NewFileSet()
	var files []*ast.File
	for name, text := range withImportsFrom(repo.ModulePath, readFiles(t, tree, dir+"/*.go")) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(fset, name, text, 0)
		require.NoError(t, err)
		files = append(files, file)
	}
	// Errors are ignored, because released code may import packages that are no longer in use. One
	// that affects the API leaves an invalid type, which then fails in typeCheck.
	config := types.Config{Importer: imports, IgnoreFuncBodies: true, Error: func(error) {}}
	pkg, _ := config.Check(path.Join(repo.ModulePath, dir), fset, files, nil)
	require.NotEmpty(t, pkg.Scope().Names())
	return pkg
}

// typeCheck reports each compile error of a program, with the offending line.
func typeCheck(t *testing.T, source string, imports types.Importer) {
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, "user.go", source, 0)
	require.NoError(t, err, source)
	lines := strings.Split(source, "\n")
	config := types.Config{Importer: imports, Error: func(err error) {
		typeErr := err.(types.Error)
		t.Errorf("%s\n%s", typeErr.Msg, lines[fset.Position(typeErr.Pos).Line-1])
	}}
	_, _ = config.Check("user", fset, []*ast.File{file}, nil)
}

// programUsing returns a Go file that depends on the type of each shown name in pkg.
func programUsing(pkg *types.Package, shown map[string]bool) string {
	p := program{shown: shown, imports: map[string]string{}}
	for _, name := range pkg.Scope().Names() {
		if shown[name] {
			p.use(pkg.Scope().Lookup(name))
		}
	}
	source := "package user\n"
	for importPath, name := range p.imports {
		source += fmt.Sprintf("import %s %q\n", name, importPath)
	}
	return source + p.body.String()
}

// program is a Go file under construction.
type program struct {
	shown   map[string]bool   // the names to use
	imports map[string]string // the name of each import path
	body    strings.Builder
}

// use adds a function that uses obj. If obj is generic, the function has the same type parameters.
func (p *program) use(obj types.Object) {
	params, args := p.typeParams(obj.Type())
	name := p.qualifier(obj.Pkg()) + "." + obj.Name() + args
	p.printf("func _%s() {", params)
	switch obj.(type) {
	case *types.Const:
		p.printf("const _ %s = %s", p.typeName(types.Default(obj.Type())), name)
	case *types.Var:
		p.printf("var _ *%s = &%s", p.typeName(obj.Type()), name)
	case *types.Func:
		p.printf("var _ func%s = %s", p.signature(obj), name)
	case *types.TypeName:
		p.useUnderlying(name, obj.Type())
		p.useMethods(name, obj.Type())
		p.useMethods("*"+name, types.NewPointer(obj.Type()))
	}
	p.printf("}")
}

// useUnderlying allows a struct to gain fields. Any other type, even an interface, must not change.
func (p *program) useUnderlying(name string, typ types.Type) {
	structType, ok := typ.Underlying().(*types.Struct)
	if !ok {
		p.printf("_ = (*%s)(new(%s))", p.typeName(typ.Underlying()), name)
		return
	}
	p.printf("_ = %s{}", name)
	for field := range structType.Fields() {
		if p.shown[field.Name()] {
			p.printf("var _ *%s = &new(%s).%s", p.typeName(field.Type()), name, field.Name())
		}
	}
}

func (p *program) useMethods(name string, typ types.Type) {
	for selection := range types.NewMethodSet(typ).Methods() {
		if method := selection.Obj(); p.shown[method.Name()] {
			p.printf("var _ interface{ %s%s } = *new(%s)", method.Name(), p.signature(method), name)
		}
	}
}

// typeParams returns, for example, "[H monitor.Handle,]" and "[H,]", or nothing for a plain type.
func (p *program) typeParams(typ types.Type) (params, args string) {
	generic, ok := typ.(interface{ TypeParams() *types.TypeParamList })
	if !ok || generic.TypeParams().Len() == 0 {
		return "", ""
	}
	for param := range generic.TypeParams().TypeParams() {
		params += param.Obj().Name() + " " + p.typeName(param.Constraint()) + ","
		args += param.Obj().Name() + ","
	}
	return "[" + params + "]", "[" + args + "]"
}

// signature returns a function's parameters and results, without its type parameters.
func (p *program) signature(function types.Object) string {
	sig := function.Type().(*types.Signature)
	plain := types.NewSignatureType(nil, nil, nil, sig.Params(), sig.Results(), sig.Variadic())
	return strings.TrimPrefix(p.typeName(plain), "func")
}

func (p *program) typeName(typ types.Type) string { return types.TypeString(typ, p.qualifier) }

// qualifier imports pkg under a name of its own, because a chapter's two packages have the same.
func (p *program) qualifier(pkg *types.Package) string {
	if p.imports[pkg.Path()] == "" {
		p.imports[pkg.Path()] = fmt.Sprint(pkg.Name(), len(p.imports))
	}
	return p.imports[pkg.Path()]
}

func (p *program) printf(format string, args ...any) { fmt.Fprintf(&p.body, format+"\n", args...) }
