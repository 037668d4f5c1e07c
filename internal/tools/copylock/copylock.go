// Package copylock implements make copy, for a chapter's lock.go, and make lift, for a production
// lock. It copies the lock, with its tests and licence, into another Go module, adds its
// dependencies to that module's go.mod, and updates earlier copies. It never discards a file unless
// that file is exactly what it once wrote, and never guesses the keys of a lock that it replaces.
package copylock

import (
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
	Force     bool    // FORCE=1: replace files, and copy despite conflicts; otherwise only preview
}

func rejectFlawed(ch repo.Chapter) error {
	if ch.Number < "03" {
		return fmt.Errorf("lock %s is deliberately flawed: copy 03 or a later one", ch.Number)
	}
	return nil
}

// deliver installs the bundle, and prints what changed and what to do next.
func deliver(b *bundle, dest destination, opts Options, out io.Writer) error {
	p, err := newPlan(dest, b, opts.KeyPrefix)
	if err != nil {
		return err
	}
	if err := refusal(p, opts); err != nil {
		return err
	}
	if p.changesNothing() {
		printUpToDate(out, p)
		return nil
	}
	// The warnings come last, where they are seen, and even after a failure.
	defer fmt.Fprint(out, p.warnings())
	if err := p.install(); err != nil {
		return err
	}
	printInstalled(out, p)
	return nil
}
