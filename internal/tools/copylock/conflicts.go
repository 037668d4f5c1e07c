package copylock

import (
	"path"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

// findConflicts describes the user's files that would stay, but cannot be compiled with the bundle.
// It also names those that may be another lock.
func findConflicts(p *plan) (found, conflicting []string) {
	for _, dir := range dirsOf(p.bundle.files.Names()) {
		inDir, files := p.conflictsIn(dir)
		found = append(found, inDir...)
		conflicting = append(conflicting, files...)
	}
	return found, conflicting
}

func (p *plan) conflictsIn(dir string) (found, conflicting []string) {
	var ours string // the name of the copied package
	declaredIn := map[string]string{}
	for name, text := range p.bundle.files {
		if path.Dir(name) != dir || path.Ext(name) != ".go" || slices.Contains(p.kept, name) {
			continue
		}
		ours = strings.TrimSuffix(gosource.PackageName(text), "_test")
		for _, id := range declaredNames(text) {
			declaredIn[id] = name
		}
	}
	if ours == "" {
		return nil, nil // The bundle adds no code to this directory.
	}
	files := p.dest.goFiles(dir)
	for name := range p.existing {
		if !slices.Contains(p.kept, name) {
			delete(files, name)
		}
	}

	for _, name := range files.Names() {
		pkg := gosource.PackageName(files[name])
		if strings.TrimSuffix(pkg, "_test") != ours {
			found = append(found, name+" is in package "+pkg+", not "+ours)
			if pkg != "main" {
				conflicting = append(conflicting, name)
			}
		}
		for _, id := range declaredNames(renamePackage(files[name], ours)) {
			if other, ok := declaredIn[id]; ok {
				found = append(found, name+" and "+other+" both declare "+id)
				conflicting = append(conflicting, name)
			}
		}
	}
	return found, conflicting
}

// declaredNames returns the package-qualified names that no other file may declare again.
func declaredNames(text string) []string {
	decls, _ := gosource.Files{"": text}.Decls() // syntax errors are left to the compiler
	var names []string
	for _, d := range decls {
		if d.Name != "_" && d.Name != "init" {
			names = append(names, gosource.PackageName(text)+"."+d.Name)
		}
	}
	return names
}
