package copylock

import (
	"cmp"
	"fmt"
	"go/format"
	"go/token"
	"os"
	"path"
	"regexp"
	"strconv"
	"strings"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

// licenseFile is not called LICENSE because the destination may be the root of a module.
const licenseFile = "LICENSE.redislock"

var packageComment = regexp.MustCompile(`\A// Package \w+ (?:(is )chapter \d+: )?`)

// bundle is the set of files to install, already adapted to their destination.
type bundle struct {
	files        gosource.Files
	target       string // of make: "copy" or "lift"
	sourceDir    string // "04-watchdog/production"
	packageName  string
	dependencies []dependency
	withMonitor  bool
	advice       string // printed after the commands that test the copy
	prefix       string // of the lock's keys
}

// newBundle adds the licence to code from dir, marks each file's origin and renames the package.
func newBundle(
	r *repo.Repo, dir string, code gosource.Files, dest destination, opts Options,
) (*bundle, error) {
	oldName := gosource.PackageName(code["lock.go"])
	packageName := cmp.Or(opts.Package, dest.packageName(), oldName)
	if !token.IsIdentifier(packageName) || packageName == "_" ||
		strings.HasSuffix(packageName, "_test") {
		return nil, fmt.Errorf("%q is not a valid package name", packageName)
	}
	license, err := gosource.ReadText(r.Path("LICENSE"))
	if err != nil {
		return nil, err
	}
	files := gosource.Files{licenseFile: license}
	header := "// " + origin(r, dir, code.Names()) + "\n\n"
	for name, text := range code {
		files[name] = header + renamePackage(text, packageName)
	}
	b := &bundle{files: files, sourceDir: dir, packageName: packageName}
	b.importAsLock(oldName, dest.importPath())
	return b, nil
}

// importAsLock makes the tests import the copy, and call it lock. The package's own name could be
// shadowed by one of their variables, such as lease.
func (b *bundle) importAsLock(oldName, importPath string) {
	oldPath := strconv.Quote(repo.ModulePath + "/" + b.sourceDir)
	newSpec := strconv.Quote(importPath)
	if b.packageName != "lock" || path.Base(importPath) != "lock" {
		newSpec = "lock " + newSpec
	}
	imports := strings.NewReplacer(oldName+" "+oldPath, newSpec, oldPath, newSpec)
	qualifier := regexp.MustCompile(`\b` + oldName + `\.([A-Z])`)
	for name, text := range b.files {
		if strings.HasSuffix(name, "_test.go") {
			b.files[name] = imports.Replace(qualifier.ReplaceAllString(text, "lock.$1"))
		}
	}
}

// isCode reports whether name is a Go file, but neither a test nor part of the shared test suite.
func isCode(name string) bool {
	isTest := strings.HasSuffix(name, "_test.go") || path.Dir(name) == suiteDir
	return path.Ext(name) == ".go" && !isTest
}

// isLockCode is like isCode, but leaves out the monitor.
func isLockCode(name string) bool {
	return isCode(name) && (path.Dir(name) == "." || inCore(name))
}

// lockDecls returns the declarations in a lock's code. It skips files with syntax errors.
func lockDecls(files gosource.Files) (all []gosource.Decl) {
	for name, text := range files {
		if isLockCode(name) {
			decls, _ := gosource.Files{name: text}.Decls()
			all = append(all, decls...)
		}
	}
	return all
}

func renamePackage(text, name string) string {
	if strings.HasSuffix(gosource.PackageName(text), "_test") {
		name += "_test"
	}
	text = gosource.RenamePackage(text, name)
	return packageComment.ReplaceAllString(text, "// Package "+name+" ${1}")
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

const originPrefix = "Copied from " + repo.ModulePath

// origin returns a line that says where the named files of dir came from.
func origin(r *repo.Repo, dir string, names []string) string {
	return fmt.Sprintf("%s/%s, commit %s. See %s.",
		originPrefix, dir, commit(r, dir, names), licenseFile)
}

// commit returns the current commit, and notes whether any of the named files differs from it.
func commit(r *repo.Repo, dir string, names []string) string {
	if !exists(r.Path(".git")) {
		return "unknown" // A downloaded archive may lie inside another repository.
	}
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
