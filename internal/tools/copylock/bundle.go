package copylock

import (
	"cmp"
	"fmt"
	"go/format"
	"go/token"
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
	changelog    changelog
	commit       string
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
	changelog, err := readChangelog(r)
	if err != nil {
		return nil, err
	}
	files := gosource.Files{licenseFile: license}
	for name, text := range code {
		files[name] = withOrigin(renamePackage(text, packageName))
	}
	b := &bundle{
		files: files, sourceDir: dir, changelog: changelog, commit: commit(r), packageName: packageName,
	}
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

// has reports whether the files are part of the bundle, as after an interrupted command.
func (b *bundle) has(files gosource.Files) bool {
	for name, text := range files {
		if b.files[name] != text {
			return false
		}
	}
	return true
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

// origin marks each copied file. It names no release or commit, so that an update changes only the
// files whose contents differ.
const origin = "Copied from " + repo.ModulePath + ". See " + manifestFile + " and " + licenseFile + "."

// originLine also matches the line of release 1, which has a commit.
var originLine = regexp.MustCompile(`Copied from .* ` + regexp.QuoteMeta(licenseFile) + `\..*`)

func withOrigin(code string) string { return "// " + origin + "\n\n" + code }
