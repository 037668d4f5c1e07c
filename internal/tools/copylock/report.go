package copylock

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/gosource"
)

func fileList(names []string) string { return term.Wrap(strings.Join(names, ", "), "  ") }

func (p *plan) needsForceError() error {
	message := "Nothing was changed. These files already exist in " + p.dest.path(".") + ":\n" +
		fileList(p.existing)
	if len(p.toBackUp) == 0 {
		message += "All are unmodified copies. Add FORCE=1 to replace them."
	} else {
		message += "You wrote or edited:\n" + fileList(p.toBackUp) +
			"Add FORCE=1 to replace them. Yours will be saved in " + p.backupDir + "."
	}
	if p.keyWarning != "" {
		message += "\n" + strings.TrimSuffix(p.keyWarning, "\n")
	}
	return errors.New(message)
}

func printChanges(out io.Writer, p *plan) {
	b := p.bundle
	fmt.Fprintf(out, "Copied %s to %s as package %s:\n%s",
		b.sourceDir, p.dest.path("."), b.packageName, fileList(b.files.Names()))
	fmt.Fprintf(out, "Commit %s too: it lets an update detect your edits.\n", manifestFile)
	if len(p.obsolete) > 0 {
		fmt.Fprintf(out, "\nRemoved these files of the previous copy:\n%s", fileList(p.obsolete))
	}
	if len(p.toBackUp) > 0 {
		fmt.Fprintf(out, "\nYou wrote or edited these files:\n%s", fileList(p.toBackUp))
		fmt.Fprintf(out, "Your versions are saved in %s.\n", p.dest.path(p.backupDir))
		fmt.Fprintln(out, "They are no longer part of the package: merge back what you need.")
	}
	if exists(p.dest.path("monitor/alerts.yml")) && !b.withMonitor {
		fmt.Fprintln(out, "\nThe monitor was left as it is. Add WITH=monitor to update it too.")
	}
	if found := conflicts(p.dest, b); len(found) > 0 {
		fmt.Fprintln(out, "\nThe package will not compile until you resolve these conflicts:")
		for _, conflict := range found {
			fmt.Fprint(out, term.Wrap(conflict, "  "))
		}
	}
}

// conflicts describes the user's own files that cannot be compiled together with the bundle.
func conflicts(dest destination, b *bundle) []string {
	files := dest.goFiles()
	declaredIn := map[string]string{}
	for name := range b.files {
		for _, id := range declaredNames(files[name]) {
			declaredIn[id] = name
		}
		delete(files, name)
	}

	var found []string
	for _, name := range files.Names() {
		pkg := gosource.PackageName(files[name])
		if strings.TrimSuffix(pkg, "_test") != b.packageName {
			found = append(found, name+" is in package "+pkg+", not "+b.packageName)
		}
		for _, id := range declaredNames(files[name]) {
			if other, ok := declaredIn[id]; ok {
				found = append(found, name+" and "+other+" both declare "+id)
			}
		}
	}
	return found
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

func printGoModChanges(out io.Writer, dest destination, changes []string) {
	if len(changes) > 0 {
		fmt.Fprintf(out, "\nChanged your go.mod:\n  %s\n", strings.Join(changes, "\n  "))
	}
	fmt.Fprint(out, goRedisWarning(dest.goMod))
}

func printNextSteps(out io.Writer, dest destination, b *bundle) {
	fmt.Fprintf(out, "\nIn %s, run these commands. The tests need no Redis:\n\n", dest.moduleRoot)
	for _, command := range setupCommands(dest.moduleRoot) {
		fmt.Fprintln(out, "  "+command)
	}
	fmt.Fprintf(out, "  go test ./%s\n\n%s", dest.relative, b.advice)
}
