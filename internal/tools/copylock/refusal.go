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

const newerCopy = `nothing was changed, because the copy has release %d, and this repository has
only release %d. Update the repository, and repeat the command`

const anotherPrefix = `nothing was changed, because KEY_PREFIX is %q and the copy's prefix is %q.
To keep the keys, remove KEY_PREFIX from your command and your environment.
To change them, edit the prefix in %s. Then repeat this
command, which gives the rest of the copy that prefix.
%s`

// refusal returns nil if the plan can be carried out. Otherwise it says why not, and what would
// work.
func refusal(p *plan, opts Options) error {
	if part := p.dest.ignoredPart(); part != "" && !p.findsFiles() {
		opts.Dest = filepath.Join(p.dest.moduleRoot, "lock")
		return fmt.Errorf(ignoredDestination, part, opts.commandLine(p.bundle.target))
	}
	if r, latest := p.dest.copied.record, p.bundle.changelog.latest(); r != nil && r.release > latest {
		return fmt.Errorf(newerCopy, r.release, latest)
	}
	if e := p.earlier; e.prefixFile != "" && *e.prefix != p.bundle.prefix {
		return fmt.Errorf(anotherPrefix, p.bundle.prefix, *e.prefix, e.prefixFile, twoHolders)
	}
	if p.changesNothing() {
		return nil
	}
	return missingConsent(p, opts)
}

// missingConsent asks for FORCE=1 with a preview, or for KEY_PREFIX, and ends with the command that
// has them.
func missingConsent(p *plan, opts Options) error {
	needsForce := !opts.Force && (p.findsFiles() || len(p.conflicts) > 0)
	needsPrefix := opts.KeyPrefix == nil && p.earlier.doubt != ""
	if !needsForce && !needsPrefix {
		return nil
	}

	message := "Nothing was changed.\n"
	if needsForce {
		message = "Nothing was changed. This is a preview for " + p.dest.path(".") + ".\n" +
			p.summary() + p.releaseNotes()
		if p.earlier.doubt == "" {
			message += p.exampleKey()
		}
		message += "\n" + p.whyForce()
		opts.Force = true
	}
	if !needsPrefix {
		return errors.New(message + p.warnings() + "\n  " + opts.commandLine(p.bundle.target))
	}
	message += storageWarning(p.earlier, p.bundle) + "\n" + p.earlier.whyPrefix()
	if p.earlier.prefix == nil {
		return errors.New(message + "\n  " + opts.commandLine(p.bundle.target) + " KEY_PREFIX=<prefix>")
	}
	opts.KeyPrefix = p.earlier.prefix
	return errors.New(message + "\n  " + opts.commandLine(p.bundle.target))
}

func (p *plan) whyForce() string {
	if p.isUpdate() {
		return "To update the copy, add FORCE=1.\n"
	}
	return "Choose another DEST, or add FORCE=1 to copy the lock anyway.\n"
}

func (e earlierLock) whyPrefix() string {
	message := "KEY_PREFIX is needed, because " + e.doubt + ". With different keys, an old and " +
		"a new process can both acquire the same lock. Set it to what comes before a lock's name " +
		"in its Redis key today, which may be nothing"
	if e.prefix == nil {
		return term.Wrap(message+":", "")
	}
	if e.prefixFile != "" {
		message = "KEY_PREFIX is needed to confirm the keys, because " + e.doubt + ". With different " +
			"keys, an old and a new process can both acquire the same lock. If your keys get another " +
			"prefix from elsewhere, first move it to " + e.prefixFile
	}
	example := fmt.Sprintf(`. If a lock named "invoice" has the key %q, run:`, *e.prefix+"invoice")
	return term.Wrap(message+example, "")
}
