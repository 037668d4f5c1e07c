package copylock

import (
	_ "embed"
	"path"
	"regexp"
	"strings"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

// Commits 9324c4e and e31c5a0 wrote no manifest. legacy.sum stands in for it: it has the checksum
// of every file that they could write, after normalizeLegacy. It never needs updating.
//
//go:embed legacy.sum
var legacySums string

var legacyManifest, _ = parseManifest(legacySums)

var (
	legacyOrigin = regexp.MustCompile(
		`(Copied from ` + repo.OriginalModulePath + `, folder \S+), commit [\w ]+\.`)
	legacyPackageName = regexp.MustCompile(`(?m)^// Package \w+ is `)
)

// isLegacyFile reports whether one of those commits wrote the file, even if it was edited since.
func isLegacyFile(name, text string) bool {
	return legacyManifest[name] != nil && legacyOrigin.MatchString(text)
}

// isLeaseTest recognises lock.go's lease_test.go in a copy that was made by hand, and so has no
// manifest. It does not compile with a lock that has no Lease.
func isLeaseTest(name, text string) bool {
	return name == "lease_test.go" && strings.Contains(text, "func TestLeaseReportsALoss(")
}

// normalizeLegacy removes what differs between copies: the commit, package name and location.
func normalizeLegacy(text string, dest destination) string {
	text = gosource.RenamePackage(text, "PACKAGE")
	text = legacyPackageName.ReplaceAllString(text, "// Package PACKAGE is ")
	text = legacyOrigin.ReplaceAllString(text, "$1")
	monitor := path.Join(dest.relative, "monitor")
	return strings.NewReplacer(
		`"`+dest.importPath()+"/monitor", `"MONITOR`,
		repo.OriginalModulePath+"/"+monitor, "MONITOR",
		"go run ./"+monitor, "go run MONITOR",
		"'TestLock$' ./"+dest.relative, "'TestLock$' DEST",
	).Replace(text)
}
