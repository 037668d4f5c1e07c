package copylock

import (
	"errors"
	"fmt"
	"path/filepath"

	"example.com/redislock/internal/harness/term"
)

const ignoredDestination = `nothing was changed, because the go command ignores what is in %q:
"go mod tidy" would drop the copy's requirements. Choose another DEST, as in:

  %s`

// refusal returns nil if the plan can be applied. Otherwise it says why not, and ends with the
// command that would work.
func refusal(p *plan, earlier earlierLock, opts Options) error {
	target := p.bundle.target
	if part := p.dest.ignoredPart(); part != "" && len(p.existing) == 0 {
		opts.Dest = filepath.Join(p.dest.moduleRoot, "lock")
		return fmt.Errorf(ignoredDestination, part, opts.commandLine(target))
	}
	needsForce := !opts.Force && (len(p.existing) > 0 || len(p.conflicts) > 0)
	needsPrefix := opts.KeyPrefix == nil && earlier.doubt != ""
	if !needsForce && !needsPrefix {
		return nil
	}

	message := "Nothing was changed.\n"
	if needsForce {
		message += p.whyForce()
		opts.Force = true
	}
	if !needsPrefix {
		message += keyWarning(earlier, p.bundle) + storageWarning(earlier, p.bundle)
		return errors.New(message + "\n  " + opts.commandLine(target))
	}
	message += storageWarning(earlier, p.bundle) + "\n" + earlier.whyPrefix()
	if earlier.prefix == nil {
		return errors.New(message + "\n  " + opts.commandLine(target) + " KEY_PREFIX=<prefix>")
	}
	opts.KeyPrefix = earlier.prefix
	return errors.New(message + "\n  " + opts.commandLine(target))
}

func (p *plan) whyForce() (message string) {
	if len(p.existing) > 0 {
		message += "These files already exist in " + p.dest.path(".") + ":\n" + briefList(p.existing)
	}
	if len(p.toBackUp) > 0 {
		message += "You may have written or edited:\n" + fileList(p.toBackUp)
	}
	message += conflictList(p.conflicts) + "\n"
	switch {
	case len(p.toBackUp) > 0:
		return message + "Unless you are updating a copy, choose another DEST.\n" +
			"To replace the files, add FORCE=1. Yours will be saved in " + p.backupDir + ".\n"
	case len(p.conflicts) > 0:
		return message + "Choose another DEST, or add FORCE=1 to copy the lock anyway.\n"
	default:
		return message + "All are unmodified copies. Add FORCE=1 to replace them.\n"
	}
}

func (e earlierLock) whyPrefix() string {
	message := "KEY_PREFIX is needed, because " + e.doubt + ". With different keys, an old and " +
		"a new process can both acquire the same lock. Set it to what comes before a lock's name " +
		"in its Redis key today, which may be nothing"
	if e.prefix == nil {
		return term.Wrap(message+":", "")
	}
	example := fmt.Sprintf(`. If a lock named "invoice" has the key %q, run:`, *e.prefix+"invoice")
	return term.Wrap(message+example, "")
}
