package exercise

import (
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

const skeletonTemplate = `// Write the functions below, then run: make try CH=%s
//
// Their comments state the requirements. You may add imports, helpers and files.

package exercise

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

%s`

const testTemplate = `package exercise

import (
	"testing"

	"example.com/redislock/internal/tools/exercise/judge"
)

// make try runs this test. You can also run it in a debugger.
func TestRequirements(t *testing.T) {
	judge.Test(t, judge.Chapter%s{%s})
}
`

// skeleton returns the files that the reader starts with: the reference solution's exported
// functions without their bodies, and a test that passes them to the judge.
func (e *Exercise) skeleton() (gosource.Files, error) {
	name := e.dataFile(solutionFile)
	file, err := parser.ParseFile(token.NewFileSet(), name, e.reference, parser.ParseComments)
	if err != nil {
		return nil, err
	}
	var stubs strings.Builder
	var fields []string
	for _, decl := range file.Decls {
		fn, ok := decl.(*ast.FuncDecl)
		if !ok || !fn.Name.IsExported() {
			continue
		}
		if fn.Doc == nil {
			return nil, fmt.Errorf("%s: %s needs a comment with its requirements", name, fn.Name)
		}
		header := e.reference[fn.Doc.Pos()-file.FileStart : fn.Body.Pos()-file.FileStart]
		fmt.Fprintf(&stubs, "%s{\npanic(\"not implemented\")\n}\n\n", header)
		fields = append(fields, fn.Name.Name+": "+fn.Name.Name)
	}
	code, err := format.Source(fmt.Appendf(nil, skeletonTemplate, e.number, stubs.String()))
	if err != nil {
		return nil, err
	}
	return gosource.Files{
		solutionFile: string(code),
		testFile:     fmt.Sprintf(testTemplate, e.number, strings.Join(fields, ", ")),
	}, nil
}
