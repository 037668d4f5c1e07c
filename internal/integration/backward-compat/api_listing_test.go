package compat_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"example.com/redislock/07-failover-demo/monitor"
)

const repoRoot = "../../../"

// currentAPI returns everything that users can depend on, in the format of the release files.
func currentAPI(t *testing.T) map[string]bool {
	api := map[string]bool{}
	for _, line := range slices.Concat(goAPI(t), commandFlags(t), makeTargets(t), metrics()) {
		api[line] = true
	}
	return api
}

func goAPI(t *testing.T) (lines []string) {
	for _, pattern := range []string{
		"internal/deprecated/*", "0[3-9]-*/production", "04-watchdog/fair", "07-failover-demo/monitor",
	} {
		for name, source := range sources(t, pattern) {
			file, err := parser.ParseFile(token.NewFileSet(), name, source, 0)
			require.NoError(t, err)
			dir := strings.TrimPrefix(filepath.ToSlash(filepath.Dir(name)), repoRoot)
			dir = strings.TrimSuffix(strings.TrimPrefix(dir, "internal/deprecated/"), "/production")
			for _, decl := range exportedDecls(file) {
				lines = append(lines, dir+": "+decl)
			}
		}
	}
	return lines
}

func commandFlags(t *testing.T) (lines []string) {
	for dir, command := range map[string]string{
		"07-failover-demo/demo":          "demo",
		"07-failover-demo/monitor/audit": "audit",
		"docs/benchmarks":                "benchmarks",
		"internal/story":                 "go test",
		"internal/modelcheck":            "go test",
	} {
		for _, source := range sources(t, dir) {
			for _, match := range flagPattern.FindAllStringSubmatch(source, -1) {
				lines = append(lines, command+" -"+match[1])
			}
		}
	}
	return lines
}

func makeTargets(t *testing.T) (lines []string) {
	makefile, err := os.ReadFile(repoRoot + "Makefile")
	require.NoError(t, err)
	rules := rulePattern.FindAllStringSubmatch(string(makefile), -1)
	recipes := map[string]string{}
	for _, rule := range rules {
		recipes[rule[1]] = rule[3]
	}
	for _, rule := range rules {
		name, prerequisites, recipe := rule[1], rule[2], rule[3]
		for _, target := range strings.Fields(prerequisites) {
			recipe += recipes[target] // an alias accepts the variables of its target
		}
		lines = append(lines, "make "+name)
		for _, match := range variablePattern.FindAllStringSubmatch(recipe, -1) {
			lines = append(lines, fmt.Sprintf("make %s %s=", name, match[1]))
		}
	}
	return lines
}

var (
	// flagPattern matches a definition such as flags.StringVar(&addr, "addr", ...).
	flagPattern = regexp.MustCompile(
		`\bflags?\.(?:Bool|Duration|Func|Int|String)\w*\((?:&[\w.]+, )?"([a-z-]+)",`)
	rulePattern     = regexp.MustCompile(`(?m)^([a-z]+|\$\(CHAPTERS\)):([^#\n]*).*\n((?:\t.*\n)*)`)
	variablePattern = regexp.MustCompile(`\$\((CH|N|DEST|PKG|WITH)\)`)
)

// sources returns the non-test Go files in the matching directories, by path.
func sources(t *testing.T, dirPattern string) map[string]string {
	names, err := filepath.Glob(repoRoot + dirPattern + "/*.go")
	require.NoError(t, err)
	all := map[string]string{}
	for _, name := range names {
		if !strings.HasSuffix(name, "_test.go") {
			source, err := os.ReadFile(name)
			require.NoError(t, err)
			all[name] = string(source)
		}
	}
	require.NotEmpty(t, all)
	return all
}

// exportedDecls describes a file's exported declarations. It omits parameter names, which may
// change.
func exportedDecls(file *ast.File) (lines []string) {
	ast.Inspect(file, func(n ast.Node) bool {
		if f, ok := n.(*ast.FuncType); ok {
			f.Params = withoutNames(f.Params)
			f.Results = withoutNames(f.Results)
		}
		return true
	})
	ast.FileExports(file)
	for _, decl := range file.Decls {
		switch decl := decl.(type) {
		case *ast.FuncDecl:
			lines = append(lines, describeFunc(decl)...)
		case *ast.GenDecl:
			lines = append(lines, describeSpecs(decl)...)
		}
	}
	return lines
}

func describeFunc(f *ast.FuncDecl) []string {
	signature := f.Name.Name + strings.TrimPrefix(types.ExprString(f.Type), "func")
	if f.Recv == nil {
		return []string{"func " + signature}
	}
	receiver := types.ExprString(f.Recv.List[0].Type)
	if !ast.IsExported(strings.TrimPrefix(receiver, "*")) {
		return nil
	}
	return []string{fmt.Sprintf("func (%s) %s", receiver, signature)}
}

func describeSpecs(decl *ast.GenDecl) (lines []string) {
	for _, spec := range decl.Specs {
		switch spec := spec.(type) {
		case *ast.ValueSpec:
			for _, name := range spec.Names {
				lines = append(lines, fmt.Sprintf("%s %s", decl.Tok, name))
			}
		case *ast.TypeSpec:
			lines = append(lines, describeType(spec)...)
		}
	}
	return lines
}

func describeType(spec *ast.TypeSpec) []string {
	structType, ok := spec.Type.(*ast.StructType)
	if !ok {
		return []string{fmt.Sprintf("type %s %s", spec.Name, types.ExprString(spec.Type))}
	}
	lines := []string{fmt.Sprintf("type %s struct", spec.Name)}
	for _, field := range structType.Fields.List {
		fieldType := types.ExprString(field.Type)
		for _, name := range field.Names {
			lines = append(lines, fmt.Sprintf("field %s.%s %s", spec.Name, name, fieldType))
		}
	}
	return lines
}

func withoutNames(list *ast.FieldList) *ast.FieldList {
	if list == nil {
		return nil
	}
	all := &ast.FieldList{}
	for _, field := range list.List {
		for range max(1, len(field.Names)) {
			all.List = append(all.List, &ast.Field{Type: field.Type})
		}
	}
	return all
}

var descPattern = regexp.MustCompile(`fqName: "(\w+)".*variableLabels: {(.*)}}`)

// metrics lists each label of each of the monitor's metrics.
func metrics() (lines []string) {
	descriptions := make(chan *prometheus.Desc)
	go func() {
		defer close(descriptions)
		monitor.New().Describe(descriptions)
	}()
	for d := range descriptions {
		match := descPattern.FindStringSubmatch(d.String())
		for label := range strings.SplitSeq(match[2], ",") {
			lines = append(lines, fmt.Sprintf("metric %s{%s}", match[1], label))
		}
	}
	return lines
}

// The API listing contains exported declarations only, without parameter names.
func TestAPIListingOmitsUnexportedAndParameterNames(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "lock.go", `package lock
type Lock struct { Key string; token string }
type hidden struct{}
var ErrLost, errOdd error
func (l *Lock) Unlock(ctx, other context.Context) (err error) { return nil }
func (l *Lock) unlock() {}
func (h hidden) Unlock() {}
`, 0)
	require.NoError(t, err)
	require.Equal(t, []string{"type Lock struct", "field Lock.Key string", "var ErrLost",
		"func (*Lock) Unlock(context.Context, context.Context) error"}, exportedDecls(file))
}
