package copylock

import (
	"regexp"
	"strings"
)

// commandLine returns the make command that has these options.
func (o Options) commandLine(target string) string {
	line := "make " + target + " CH=" + quote(o.Lock) + " DEST=" + quote(o.Dest)
	if o.Package != "" {
		line += " PKG=" + o.Package
	}
	if o.With != "" {
		line += " WITH=" + o.With
	}
	if o.Force {
		line += " FORCE=1"
	}
	if o.KeyPrefix != nil {
		line += " KEY_PREFIX=" + quote(*o.KeyPrefix)
	}
	return line
}

// withSomePrefix returns the command with a KEY_PREFIX for the user to fill in.
func (o Options) withSomePrefix(target string) string {
	o.KeyPrefix = nil
	return o.commandLine(target) + " KEY_PREFIX=<prefix>"
}

var (
	plainWord = regexp.MustCompile(`^[\w./:@+-]*$`)
	// unquotable matches what a Unix shell interprets even between double quotes.
	unquotable = regexp.MustCompile("[\"$`!]" + `|\\\\|\\$`)
)

// quote protects a value from the shell. It prefers double quotes, which cmd understands too.
func quote(value string) string {
	switch {
	case plainWord.MatchString(value):
		return value
	case unquotable.MatchString(value):
		return "'" + strings.ReplaceAll(value, "'", `'\''`) + "'"
	default:
		return `"` + value + `"`
	}
}
