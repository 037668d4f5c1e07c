package copylock

import (
	"cmp"
	_ "embed"
	"fmt"
	"go/format"
	"go/token"
	"os"
	"path"
	"regexp"
	"strings"
	"text/template"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

const (
	// licenseFile is not called LICENSE because the destination may be the root of a module.
	licenseFile = "LICENSE.redislock"
	testFile    = "lock_test.go"
	smokeFile   = "smoke_test.go"
)

//go:embed smoke.tmpl
var smokeText string

var (
	smokeTemplate = template.Must(template.New(smokeFile).Option("missingkey=error").Parse(smokeText))

	packageComment = regexp.MustCompile(`\A// Package \w+ (?:(is )chapter \d+: )?`)
	newTakesSlice  = regexp.MustCompile(`\Afunc New\(\s*\w+ \[\]`)
)

// bundle is the set of files to install, already adapted to their destination.
type bundle struct {
	files       gosource.Files
	sourceDir   string // "04-watchdog/production"
	packageName string
	multiNode   bool // New takes a slice of clients
	withMonitor bool
}

func newBundle(r *repo.Repo, dir string, dest destination, opts Options) (*bundle, error) {
	code, err := gosource.ReadPackage(r.Path(dir))
	if err != nil {
		return nil, err
	}
	constructor, err := code.Find("New")
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	if code[testFile], err = gosource.ReadText(r.Path(dir + "/" + testFile)); err != nil {
		return nil, err
	}
	license, err := gosource.ReadText(r.Path("LICENSE"))
	if err != nil {
		return nil, err
	}

	oldName := gosource.PackageName(constructor.FileText)
	b := &bundle{
		files:       gosource.Files{licenseFile: license},
		sourceDir:   dir,
		packageName: cmp.Or(opts.Package, dest.packageName(), oldName),
		multiNode:   newTakesSlice.MatchString(constructor.String()),
		withMonitor: opts.With == "monitor",
	}
	if !token.IsIdentifier(b.packageName) || b.packageName == "_" {
		return nil, fmt.Errorf("%q is not a valid package name", b.packageName)
	}
	header := "// " + origin(r, dir, code.Names()) + "\n\n"
	for name, text := range code {
		text = renamePackage(text, b.packageName)
		text = redirectImport(text, path.Join(repo.ModulePath, dir), dest.importPath(), oldName)
		b.files[name] = header + text
	}
	if err := b.addSmokeTest(r, dest); err != nil {
		return nil, err
	}
	if b.withMonitor {
		if err := b.addMonitor(r, dest); err != nil {
			return nil, err
		}
	}
	return b, b.gofmt()
}

func renamePackage(text, name string) string {
	if strings.HasSuffix(gosource.PackageName(text), "_test") {
		name += "_test"
	}
	text = gosource.RenamePackage(text, name)
	return packageComment.ReplaceAllString(text, "// Package "+name+" ${1}")
}

// redirectImport makes an external test import the copy. The import keeps its old name, because a
// new one such as "lock" would be shadowed by the test's variables.
func redirectImport(text, oldPath, newPath, oldName string) string {
	spec := regexp.MustCompile(`(?m)^(\t|import )(\S+ )?"` + regexp.QuoteMeta(oldPath) + `"`)
	match := spec.FindStringSubmatch(text)
	if match == nil {
		return text
	}
	prefix, name := match[1], cmp.Or(match[2], oldName+" ")
	return spec.ReplaceAllLiteralString(text, fmt.Sprintf("%s%s%q", prefix, name, newPath))
}

func (b *bundle) addSmokeTest(r *repo.Repo, dest destination) error {
	settings, err := recommendedSettings(r)
	if err != nil {
		return err
	}
	_, hasWatchdog := b.files["watchdog.go"]
	var text strings.Builder
	err = smokeTemplate.Execute(&text, map[string]any{
		"Package":     b.packageName,
		"Path":        "./" + dest.relative,
		"Addr":        b.exampleAddr(),
		"MultiNode":   b.multiNode,
		"HasWatchdog": hasWatchdog,
		"Settings":    settings,
	})
	b.files[smokeFile] = text.String()
	return err
}

func (b *bundle) exampleAddr() string {
	if b.multiNode {
		return "host1:6379,host2:6379,host3:6379"
	}
	return "localhost:6379"
}

// gofmt formats the Go files, whose rewritten imports may be out of order.
func (b *bundle) gofmt() error {
	for name, text := range b.files {
		if path.Ext(name) != ".go" {
			continue
		}
		formatted, err := format.Source([]byte(text))
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		b.files[name] = string(formatted)
	}
	return nil
}

// origin returns a line that says where the named files of dir came from.
func origin(r *repo.Repo, dir string, names []string) string {
	return fmt.Sprintf("Copied from %s/%s, commit %s. See %s.",
		repo.ModulePath, dir, commit(r, dir, names), licenseFile)
}

// commit returns the current commit, and notes whether any of the named files differs from it.
func commit(r *repo.Repo, dir string, names []string) string {
	head, status, err := r.Exec(os.Environ(), "git", "rev-parse", "--short", "HEAD")
	if err != nil || status != 0 {
		return "unknown"
	}
	head = strings.TrimSpace(head)
	args := append([]string{"-C", dir, "status", "--porcelain", "--"}, names...)
	if changes, _, _ := r.Exec(os.Environ(), "git", args...); changes != "" {
		return head + " with changes"
	}
	return head
}
