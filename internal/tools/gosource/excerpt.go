package gosource

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"strconv"
	"strings"
)

var exampleOutput = regexp.MustCompile(`(?ms)^\s*// (Output|Unordered output):.*`)

// Body returns a function's body without its braces and without an example's output comment.
func (d Decl) Body() (string, error) {
	fn, ok := d.Node.(*ast.FuncDecl)
	if !ok || fn.Body == nil {
		return "", fmt.Errorf("%s is not a function", d.Name)
	}
	return tidy(d.FileText[offset(fn.Body.Lbrace)+1 : offset(fn.Body.Rbrace)]), nil
}

// From returns the statements from the only one that starts with prefix to the end of its block.
func (d Decl) From(prefix string) (string, error) {
	var matches []string
	for node := range ast.Preorder(d.Node) {
		block, ok := node.(*ast.BlockStmt)
		if !ok {
			continue
		}
		for _, stmt := range block.List {
			start := offset(stmt.Pos())
			if strings.HasPrefix(d.FileText[start:], prefix) {
				indentStart := len(strings.TrimRight(d.FileText[:start], "\t"))
				matches = append(matches, d.FileText[indentStart:offset(block.Rbrace)])
			}
		}
	}
	if len(matches) != 1 {
		return "", fmt.Errorf("%d statements in %s start with %q, want exactly one",
			len(matches), d.Name, prefix)
	}
	return tidy(matches[0]), nil
}

func tidy(statements string) string {
	return Dedent(exampleOutput.ReplaceAllString(statements, ""))
}

// StringValue returns the string that a constant or variable is initialised with. It resolves
// concatenations and other constants, and looks inside a call such as redis.NewScript(`...`).
func (f Files) StringValue(name string) (string, error) {
	return f.evalString(ast.NewIdent(name), 0)
}

func (f Files) evalString(expr ast.Expr, depth int) (string, error) {
	const maxDepth = 50 // the code is not type-checked, so constants may form a cycle
	if depth > maxDepth {
		return "", fmt.Errorf("%s is nested too deeply", types.ExprString(expr))
	}
	switch expr := expr.(type) {
	case *ast.BasicLit:
		if expr.Kind == token.STRING {
			return strconv.Unquote(expr.Value)
		}
	case *ast.Ident:
		d, err := f.Find(expr.Name)
		if err != nil {
			return "", err
		}
		if d.value != nil {
			return f.evalString(d.value, depth+1)
		}
	case *ast.CallExpr:
		if len(expr.Args) == 1 {
			return f.evalString(expr.Args[0], depth+1)
		}
	case *ast.BinaryExpr:
		left, err := f.evalString(expr.X, depth+1)
		if err != nil {
			return "", err
		}
		right, err := f.evalString(expr.Y, depth+1)
		return left + right, err
	}
	return "", fmt.Errorf("%s is not a string constant", types.ExprString(expr))
}
