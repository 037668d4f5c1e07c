package copylock

import (
	"regexp"
	"strings"
)

// lockDir is a lock's directory in this repository, such as "04-watchdog/production".
type lockDir string

var lockDirPattern = regexp.MustCompile(`^\d\d-[\w-]+(/production|/fair)?$`)

func (d lockDir) isProduction() bool { return strings.Contains(string(d), "/") }

func (d lockDir) hasQuorum() bool { return d >= "06" }

func (d lockDir) storesHash() bool { return d == "05-reentrant" }

// target returns the make target that copies the lock.
func (d lockDir) target() string {
	if d.isProduction() {
		return "lift"
	}
	return "copy"
}

// chapter returns the value of CH that selects the lock.
func (d lockDir) chapter() string {
	if strings.HasSuffix(string(d), "/fair") {
		return "fair"
	}
	return string(d[:2])
}
