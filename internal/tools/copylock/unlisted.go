package copylock

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

// unlistedFiles returns the Go files of an earlier copy that has no manifest, because it was made
// by hand or its manifest was not committed. Left in place, they would not compile.
func (p *plan) unlistedFiles() (names []string) {
	listedDirs := dirsOf(p.dest.copied.names())
	files := os.DirFS(p.dest.path("."))
	corePackages, _ := fs.Glob(files, repo.CoreDir+"/*") // The new lock may import fewer.
	dirs := append(dirsOf(p.bundle.files.Names()), repo.CoreDir)
	for _, dir := range append(dirs, corePackages...) {
		// Where the manifest lists the copy, any other file is the user's, whatever its header.
		listed := slices.Contains(listedDirs, dir)
		candidates, _ := fs.Glob(files, path.Join(dir, "*.go"))
		for _, name := range candidates {
			text, _ := gosource.ReadText(p.dest.path(name)) // An unreadable file stays.
			if originLine.MatchString(text) && !listed || isLeaseTest(name, text) {
				names = append(names, name)
			}
		}
	}
	return names
}

// isLeaseTest recognises lock.go's lease_test.go in a copy that was made by hand, and so does not
// state its origin.
func isLeaseTest(name, text string) bool {
	return name == "lease_test.go" && strings.Contains(text, "func TestLeaseReportsALoss(")
}

func dirsOf(names []string) (dirs []string) {
	for _, name := range names {
		if dir := path.Dir(name); !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}
