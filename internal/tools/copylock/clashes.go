package copylock

import (
	"path"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

// findClashes describes the files that cannot be compiled together once the plan is carried out.
func (p *plan) findClashes() (clashes []string) {
	var dirs []string
	for _, name := range p.bundle.files.Names() {
		dir := path.Dir(name)
		if path.Ext(name) == ".go" && !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
			ours := packageOf(p.bundle.files[name])
			clashes = append(clashes, clashesIn(p.goFilesAfterwards(dir), ours)...)
		}
	}
	return clashes
}

func (p *plan) goFilesAfterwards(dir string) gosource.Files {
	files := p.dest.goFiles(dir)
	for _, name := range p.files[removed] {
		delete(files, name)
	}
	for name, text := range p.writes {
		if path.Dir(name) == dir && path.Ext(name) == ".go" {
			files[name] = text
		}
	}
	return files
}

func clashesIn(files gosource.Files, ours string) (clashes []string) {
	declaredIn := map[string]string{}
	for _, name := range files.Names() {
		if pkg := packageOf(files[name]); pkg != ours && pkg != "" {
			clashes = append(clashes, name+" is in package "+pkg+", not "+ours)
		}
		for _, id := range declaredNames(files[name]) {
			if other, ok := declaredIn[id]; ok {
				clashes = append(clashes, other+" and "+name+" both declare "+id)
			}
			declaredIn[id] = name
		}
	}
	return clashes
}

// packageOf returns the package that a Go file is in, or that it tests.
func packageOf(text string) string { return strings.TrimSuffix(gosource.PackageName(text), "_test") }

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
