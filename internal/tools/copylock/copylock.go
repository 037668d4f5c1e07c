// Package copylock implements make lift. It copies a lock, with its tests and licence, into another
// Go module, adds its dependencies to that module's go.mod, and updates earlier copies. It never
// discards a file unless that file is exactly what it once wrote.
package copylock

import (
	"errors"
	"fmt"
	"io"

	"example.com/redislock/internal/tools/repo"
)

// Options are the variables of "make lift".
type Options struct {
	Lock    string // CH: a chapter number, or "fair"
	Dest    string // DEST: a directory in another module
	Package string // PKG: defaults to the package already in Dest, or else to the chapter's
	With    string // WITH: "monitor" or empty
	Force   bool   // FORCE=1: allow existing files to be replaced
}

const example = "For example:\n  make lift CH=04 DEST=../shop/lock PKG=lock"

// Run copies a lock and prints what changed and what to do next.
func Run(r *repo.Repo, opts Options, out io.Writer) error {
	if opts.Dest == "" {
		return errors.New("name a lock and a directory in your own Go module. " + example)
	}
	if opts.With != "" && opts.With != "monitor" {
		return fmt.Errorf("unknown value WITH=%s: only WITH=monitor is supported", opts.With)
	}
	dir, err := lockDir(r, opts.Lock)
	if err != nil {
		return err
	}
	dest, err := openDestination(r, opts.Dest)
	if err != nil {
		return err
	}
	b, err := newBundle(r, dir, dest, opts)
	if err != nil {
		return err
	}
	p, err := newPlan(dest, b)
	if err != nil {
		return err
	}
	if len(p.existing) > 0 && !opts.Force {
		return p.needsForceError()
	}
	if p.changesKeys {
		defer fmt.Fprint(out, keyWarning) // last, where it is seen, and even after a failure
	}
	if err := p.apply(); err != nil {
		return err
	}
	printChanges(out, p)
	changes, err := updateGoMod(dest, b.dependencies())
	if err != nil {
		return fmt.Errorf("the lock was copied, but go.mod was not updated: %w. "+
			"Fix that, and repeat the command with FORCE=1", err)
	}
	printGoModChanges(out, dest, changes)
	printNextSteps(out, dest, b)
	return nil
}

// lockDir returns the directory of a lock that is fit for production use.
func lockDir(r *repo.Repo, lock string) (string, error) {
	if lock == "fair" {
		return "04-watchdog/fair", nil
	}
	ch, err := r.Chapter(lock)
	if err != nil {
		return "", fmt.Errorf("%w or fair. %s", err, example)
	}
	if ch.Number < "03" {
		return "", fmt.Errorf("lock %s is deliberately flawed: copy 03 or a later one", ch.Number)
	}
	return repo.LockerDir(ch.Dir), nil
}
