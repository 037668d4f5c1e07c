package copylock

import (
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/tools/repo"
)

func fileList(names []string) string { return term.Wrap(strings.Join(names, ", "), "  ") }

// briefList is like fileList, but names only the directory of the shared code.
func briefList(names []string) string {
	var brief []string
	for _, name := range names {
		if inCore(name) {
			name = repo.CoreDir + "/"
		}
		brief = append(brief, name)
	}
	return fileList(slices.Compact(brief))
}

func printChanges(out io.Writer, p *plan) {
	b := p.bundle
	fmt.Fprintf(out, "Copied %s to %s as package %s:\n%s",
		b.sourceDir, p.dest.path("."), b.packageName, briefList(b.files.Names()))
	fmt.Fprintf(out, "Commit them, and %s beside them: an update needs it.\n",
		manifestFile)
	if len(p.existing) > 0 {
		fmt.Fprintln(out, "Before you deploy an update, follow the steps in CHANGELOG.md.")
	}
	if len(p.obsolete) > 0 {
		fmt.Fprintf(out, "\nRemoved these files of the previous copy:\n%s", fileList(p.obsolete))
	}
	if len(p.toBackUp) > 0 {
		fmt.Fprintf(out, "\nYou may have written or edited these files:\n%s", fileList(p.toBackUp))
		fmt.Fprintf(out, "Your versions are saved in %s.\n", p.dest.path(p.backupDir))
		fmt.Fprintln(out, "Merge back what you need, and then delete that directory.")
	}
	if exists(p.dest.path("monitor/alerts.yml")) && !b.withMonitor {
		fmt.Fprintln(out, "\nThe monitor was left as it is. Only make lift WITH=monitor updates it.")
	}
	fmt.Fprint(out, conflictList(p.conflicts))
}

func conflictList(conflicts []string) string {
	if len(conflicts) == 0 {
		return ""
	}
	text := "\nThe copy will not compile until you resolve these conflicts:\n"
	for _, conflict := range conflicts {
		text += term.Wrap(conflict, "  ")
	}
	return text
}

func printGoModChanges(out io.Writer, dest destination, changes []string) {
	if len(changes) > 0 {
		fmt.Fprintf(out, "\nChanged your go.mod:\n  %s\n", strings.Join(changes, "\n  "))
	}
	fmt.Fprint(out, goRedisWarning(dest))
}

func printNextSteps(out io.Writer, dest destination, b *bundle) {
	fmt.Fprintf(out, "\nIn %s, run these commands. The tests need no Redis:\n\n", dest.moduleRoot)
	for _, command := range setupCommands(dest.moduleRoot) {
		fmt.Fprintln(out, "  "+command)
	}
	fmt.Fprintf(out, "  go test ./%s\n  go vet ./...\n\n", path.Join(dest.relative, "..."))
	fmt.Fprintln(out, `"go mod tidy" can raise your go line, so check that afterwards.`)
	if !goLineAtLeast(dest.goMod, "1.25") {
		fmt.Fprintln(out, `The tests are left out if "go version" prints 1.24. The lock still builds.`)
	}
	fmt.Fprint(out, b.advice)
	if b.withMonitor && b.prefix == "" {
		fmt.Fprintln(out, "Without a prefix, the audit treats every key as a lock. If the database has\n"+
			"other data, set Limits.Pattern, or -pattern on the command line.")
	}
	fmt.Fprintf(out, "\nA lock named \"invoice\" has the Redis key %q.\n", b.prefix+"invoice")
}
