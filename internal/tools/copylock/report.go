package copylock

import (
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"example.com/redislock/internal/harness/term"
)

// summary describes a plan. It reads the same before and after the plan is carried out.
func (p *plan) summary() string {
	const kept = "Your edits stay in these files, because the originals have not changed:"
	backedUp := "You may have written or edited these files, so they go to " + p.backupDir + ":"
	text := fileList("New files:", p.added) +
		fileList("Changed files:", p.changed) +
		fileList("Removed files:", p.removed) +
		fileList(kept, p.kept) +
		fileList(backedUp, p.toBackUp)
	if len(p.goModChanges) > 0 {
		text += "\nChanges to your go.mod:\n  " + strings.Join(p.goModChanges, "\n  ") + "\n"
	}
	if !p.bundle.withMonitor && exists(p.dest.path("monitor/alerts.yml")) {
		text += "\nThe monitor stays as it is. Only make lift WITH=monitor updates it.\n"
	}
	if len(p.conflicts) > 0 {
		text += "\nThe copy will not compile until you resolve these conflicts:\n"
		for _, conflict := range p.conflicts {
			text += term.Wrap(conflict, "  ")
		}
	}
	return text
}

// fileList groups the names by directory. It returns "" if there are none.
func fileList(heading string, names []string) string {
	if len(names) == 0 {
		return ""
	}
	text := "\n" + heading + "\n"
	for _, dir := range slices.Sorted(slices.Values(dirsOf(names))) {
		var bases []string
		for _, name := range names {
			if path.Dir(name) == dir {
				bases = append(bases, path.Base(name))
			}
		}
		line := strings.Join(bases, ", ")
		if dir != "." {
			line = dir + "/: " + line
		}
		text += "  " + strings.TrimLeft(term.Wrap(line, "    "), " ")
	}
	return text
}

// releaseNotes points at the sections of the changelog that are newer than the earlier copy.
func (p *plan) releaseNotes() string {
	if !p.isUpdate() {
		return ""
	}
	copied, latest := p.dest.copied.record, p.bundle.changelog.latest()
	text := fmt.Sprintf("\nThe earlier copy records no release, and this is release %d.\n", latest)
	if copied != nil {
		text = fmt.Sprintf("\nThe earlier copy has release %d of %s, and this is release %d.\n",
			copied.release, copied.lock, latest)
	}
	newer := p.bundle.changelog.since(copied)
	if len(newer) == 0 {
		return text + "No section of " + changelogFile + " is newer.\n"
	}
	text += "Before you deploy, follow the steps in these sections of the changelog:\n"
	for _, s := range newer {
		text += fmt.Sprintf("  %s:%-3d %s\n", changelogFile, s.line, s.title)
	}
	return text
}

// backupReminder also covers a backup that an interrupted update made, but could not report.
func backupReminder(dest destination) string {
	if !exists(dest.path(backupRoot)) {
		return ""
	}
	return "\nYour versions are saved in " + dest.path(backupRoot) + ".\n" +
		"Merge back what you need, and then delete that directory.\n"
}

func printUpToDate(out io.Writer, p *plan) {
	fmt.Fprintf(out, "%s is up to date with release %d. Nothing was changed.\n",
		p.dest.path("."), p.bundle.changelog.latest())
	fmt.Fprint(out, p.summary(), backupReminder(p.dest), p.exampleKey())
}

func printInstalled(out io.Writer, p *plan) {
	b := p.bundle
	fmt.Fprintf(out, "Copied %s to %s as package %s.\n", b.sourceDir, p.dest.path("."), b.packageName)
	fmt.Fprintf(out, "Commit %s with the other files: an update needs it.\n", manifestFile)
	fmt.Fprint(out, p.summary(), backupReminder(p.dest), p.clientWarning, goRedisWarning(p.dest))
	printNextSteps(out, p.dest, b)
	fmt.Fprint(out, p.releaseNotes(), p.exampleKey())
}

// exampleKey returns "" if the copy keeps an edit that may affect its keys.
func (p *plan) exampleKey() string {
	for _, name := range p.editsThatMayChangeKeys() {
		if slices.Contains(p.kept, name) {
			return ""
		}
	}
	return fmt.Sprintf("\nA lock named \"invoice\" has the Redis key %q.\n", p.bundle.prefix+"invoice")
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
}
