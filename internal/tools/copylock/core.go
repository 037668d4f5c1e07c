package copylock

import (
	"io/fs"
	"os"
	"regexp"
	"slices"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

// coreImport matches the import of a package of the shared code, and captures its directory.
var coreImport = regexp.MustCompile(
	`"` + regexp.QuoteMeta(repo.ModulePath) + `/(` + repo.CoreDir + `[\w/]*)"`)

// suiteDir holds the tests that the production locks share.
const suiteDir = repo.CoreDir + "/coretest"

// optionalSuites names the package that each of these files tests.
var optionalSuites = map[string]string{
	suiteDir + "/watchdog.go": repo.CoreDir + "/renewal",
	suiteDir + "/quorum.go":   repo.CoreDir + "/quorum",
}

// addCore adds the shared packages that the lock and its tests import, with their own tests. Each
// copy of a lock gets its own, in the same directory below DEST as in this repository.
func (b *bundle) addCore(r *repo.Repo, dest destination) error {
	var added []string
	for missing := importedDirs(b.files); len(missing) > 0; {
		dir := missing[0]
		missing = missing[1:]
		if slices.Contains(added, dir) {
			continue
		}
		names, _ := fs.Glob(os.DirFS(r.Root), dir+"/*.go") // The pattern is valid.
		files, err := readExisting(r.Root, names...)
		if err != nil {
			return err
		}
		for name, text := range files {
			b.files[name] = withOrigin(text)
		}
		added = append(added, dir)
		missing = append(missing, importedDirs(files)...)
	}

	for suite, tested := range optionalSuites {
		if !slices.Contains(added, tested) {
			delete(b.files, suite)
		}
	}
	for name, text := range b.files {
		b.files[name] = coreImport.ReplaceAllString(text, `"`+dest.importPath()+`/$1"`)
	}
	return nil
}

func importedDirs(files gosource.Files) (dirs []string) {
	for _, text := range files {
		for _, match := range coreImport.FindAllStringSubmatch(text, -1) {
			dirs = append(dirs, match[1])
		}
	}
	return dirs
}
