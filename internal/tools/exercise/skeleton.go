package exercise

import (
	"errors"
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

// outline is the content of a skeleton.txt. Each of its paragraphs has one of these forms:
//
//	judge Lock03{Acquire: Acquire, Release: Release}
//
//	omit acquireScript releaseScript
//
//	// Release releases the lock if ...
//	func Release
//
// The first is the value that the reader's test passes to the judge. The second names declarations
// that would give the answer away. The third names a function for the reader to write, and replaces
// its comment with one that states every requirement.
type outline struct {
	judge     string
	omitted   []string
	contracts map[string]string // by function name
}

func parseOutline(text string) (outline, error) {
	o := outline{contracts: map[string]string{}}
	for _, paragraph := range paragraphs(text) {
		lastLine := strings.LastIndex(paragraph, "\n") + 1
		comment := paragraph[:lastLine]
		keyword, args, _ := strings.Cut(paragraph[lastLine:], " ")
		switch {
		case keyword == "judge" && comment == "":
			o.judge = args
		case keyword == "omit" && comment == "":
			o.omitted = append(o.omitted, strings.Fields(args)...)
		case keyword == "func" && comment != "":
			o.contracts[args] = comment
		default:
			return outline{}, fmt.Errorf("want judge, omit, or a comment and func; got %q", paragraph)
		}
	}
	if o.judge == "" {
		return outline{}, errors.New("no judge is named")
	}
	if len(o.names()) == 0 {
		return outline{}, errors.New("nothing is left to write")
	}
	return o, nil
}

// names returns the declarations that the reader has to write or do without.
func (o outline) names() []string {
	return slices.Concat(o.omitted, slices.Sorted(maps.Keys(o.contracts)))
}

const skeletonHeader = `// Write the functions that are not implemented, then run: make try CH=%s
//
// Their comments state the requirements. You may add imports, helpers and files.

package %s
`

// skeleton returns the code that the reader starts with.
func (e *Exercise) skeleton() (gosource.Files, error) {
	files := gosource.Files{}
	for name, text := range e.reference {
		code, err := e.blank(text)
		if err != nil {
			return nil, fmt.Errorf("%s/%s: %w", e.chapterDir, name, err)
		}
		files[name] = code
	}
	return files, nil
}

// divider starts the comment that separates the algorithm from the calling code.
const divider = "The algorithm ends here"

var argumentCheck = regexp.MustCompile(`\bcheck(TTL|Client)\(`)

// blank applies the outline to one file. Except for the divider, it drops the comments that belong
// to no declaration, such as the package comment, because they explain the solution.
func (e *Exercise) blank(text string) (string, error) {
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, "", text, parser.ParseComments)
	if err != nil {
		return "", err
	}
	source := func(from, to token.Pos) string { return text[from-file.FileStart : to-file.FileStart] }

	parts := []string{fmt.Sprintf(skeletonHeader, e.number, file.Name)}
	comments := ast.NewCommentMap(fset, file, file.Comments)
	for _, decl := range file.Decls {
		for _, comment := range comments[decl] {
			if strings.HasPrefix(comment.Text(), divider) {
				parts = append(parts, source(comment.Pos(), comment.End()))
			}
		}
		name, start := nameAndStart(decl)
		if slices.Contains(e.outline.omitted, name) {
			continue
		}
		fn, isFunc := decl.(*ast.FuncDecl)
		contract := e.outline.contracts[name]
		if !isFunc || contract == "" {
			parts = append(parts, source(start, decl.End()))
			continue
		}
		end := fn.Body.Lbrace + 1
		// Checking the arguments is no chapter's idea.
		if first := fn.Body.List[0]; argumentCheck.MatchString(source(end, first.End())) {
			end = first.End()
		}
		parts = append(parts, contract+source(fn.Pos(), end)+"\npanic(\"not implemented\")\n}")
	}
	return tidy(strings.Join(parts, "\n\n"))
}

// nameAndStart returns a declaration's name, and where it starts with its comment. Imports and
// groups have no name.
func nameAndStart(decl ast.Decl) (name string, start token.Pos) {
	var doc *ast.CommentGroup
	switch decl := decl.(type) {
	case *ast.FuncDecl:
		name, doc = decl.Name.Name, decl.Doc
	case *ast.GenDecl:
		doc = decl.Doc
		if decl.Lparen.IsValid() {
			break
		}
		switch spec := decl.Specs[0].(type) {
		case *ast.ValueSpec:
			name = spec.Names[0].Name
		case *ast.TypeSpec:
			name = spec.Name.Name
		}
	}
	if doc != nil {
		return name, doc.Pos()
	}
	return name, decl.Pos()
}

var majorVersion = regexp.MustCompile(`/v\d+$`)

// tidy removes unused imports from a file and formats it.
func tidy(text string) (string, error) {
	file, err := parser.ParseFile(token.NewFileSet(), "", text, 0)
	if err != nil {
		return "", err
	}
	used := map[string]bool{}
	for node := range ast.Preorder(file) {
		if selector, ok := node.(*ast.SelectorExpr); ok {
			used[types.ExprString(selector.X)] = true
		}
	}
	for _, spec := range slices.Backward(file.Imports) {
		importPath := majorVersion.ReplaceAllString(strings.Trim(spec.Path.Value, `"`), "")
		name := strings.TrimPrefix(path.Base(importPath), "go-")
		if spec.Name != nil {
			name = spec.Name.Name
		}
		if !used[name] {
			before, after := text[:spec.Pos()-file.FileStart], text[spec.End()-file.FileStart:]
			text = strings.TrimRight(before, "\t") + strings.TrimPrefix(after, "\n")
		}
	}
	formatted, err := format.Source([]byte(text))
	return string(formatted), err
}

const testTemplate = `package %s

import (
	"testing"

	"example.com/redislock/internal/tools/exercise/judge"
)

// make try runs this test. You can also run it in a debugger.
func TestRequirements(t *testing.T) {
	judge.Test(t, judge.%s)
}
`

// test returns the file that passes the reader's functions to the judge.
func (e *Exercise) test() string {
	return fmt.Sprintf(testTemplate, gosource.PackageName(e.reference[lockFile]), e.outline.judge)
}
