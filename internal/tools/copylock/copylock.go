// Package copylock implements make copy, for a chapter's lock.go, and make lift, for a production
// lock. It copies the lock, with its tests and licence, into another Go module, adds its
// dependencies to that module's go.mod, and updates earlier copies. It never discards a file unless
// that file is exactly what it once wrote, and never guesses the keys of a lock that it replaces.
package copylock

import (
	"cmp"
	"fmt"
	"io"

	"example.com/redislock/internal/tools/repo"
)

// Options are the variables of make copy and make lift.
type Options struct {
	Lock      string  // CH: a chapter number, or "fair"
	Dest      string  // DEST: a directory in another module
	Package   string  // PKG: defaults to the package already in Dest, or else to the chapter's
	With      string  // WITH: "monitor" or empty
	KeyPrefix *string // KEY_PREFIX: nil if unset, because an empty prefix is valid
	Force     bool    // FORCE=1: replace existing files, and copy despite conflicts
}

func rejectFlawed(ch repo.Chapter) error {
	if ch.Number < "03" {
		return fmt.Errorf("lock %s is deliberately flawed: copy 03 or a later one", ch.Number)
	}
	return nil
}

// deliver writes the bundle, updates go.mod, and prints what changed and what to do next.
func deliver(b *bundle, dest destination, opts Options, out io.Writer) error {
	draft, err := newPlan(dest, b) // The prefix depends on the files that the bundle displaces.
	if err != nil {
		return err
	}
	earlier := findEarlierLock(draft)
	prefix := cmp.Or(opts.KeyPrefix, earlier.prefix, new(defaultPrefix))
	if err := b.setPrefix(*prefix); err != nil {
		return err
	}
	if err := b.gofmt(); err != nil {
		return err
	}
	p, err := newPlan(dest, b)
	if err != nil {
		return err
	}
	if err := refusal(p, earlier, opts); err != nil {
		return err
	}
	// The warnings come last, where they are seen, and even after a failure.
	defer fmt.Fprint(out, keyWarning(earlier, b)+storageWarning(earlier, b))
	if err := p.apply(); err != nil {
		return err
	}
	printChanges(out, p)
	fmt.Fprint(out, oldClientWarning(dest.goMod)) // before updateGoMod adds v9
	changes, err := updateGoMod(dest, b.dependencies)
	if err != nil {
		return fmt.Errorf("the lock was copied, but go.mod was not updated: %w. "+
			"Fix that, and repeat the command with FORCE=1", err)
	}
	printGoModChanges(out, dest, changes)
	printNextSteps(out, dest, b)
	return nil
}
