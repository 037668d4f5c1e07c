package copylock

import (
	"fmt"
	"go/build"
	"os"
	"path"
	"path/filepath"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

// destination is the directory in the user's module that receives the lock.
type destination struct {
	moduleRoot string
	relative   string // slash-separated, from moduleRoot: "internal/lock"
	goMod      *modfile.File
	copied     manifest
	records    string // the result of readRecords, from before they were parsed
}

func openDestination(r *repo.Repo, dir string) (destination, error) {
	absolute, err := filepath.Abs(dir)
	if err != nil {
		return destination{}, err
	}
	root, err := repo.ModuleRoot(absolute)
	if err != nil {
		return destination{}, fmt.Errorf("%s is in no Go module.\n"+
			`Choose a DEST below your go.mod, or first create a module with "go mod init"`, dir)
	}
	if sameFile(root, r.Root) {
		return destination{}, fmt.Errorf("%s is inside this repository: "+
			"name a directory in your own module, and write $HOME instead of ~", dir)
	}
	relative, err := filepath.Rel(root, absolute)
	if err != nil {
		return destination{}, err
	}
	d := destination{moduleRoot: root, relative: filepath.ToSlash(relative)}
	d.records = d.readRecords()
	if d.goMod, err = readGoMod(d.goModPath()); err != nil {
		return destination{}, err
	}
	if err := module.CheckImportPath(d.importPath()); err != nil {
		return destination{}, fmt.Errorf("the copy could not be imported: %w", err)
	}
	if strings.HasPrefix(d.relative+"/", "vendor/") {
		return destination{}, fmt.Errorf("go mod vendor would delete %s: name another directory", dir)
	}
	d.copied, err = d.earlierCopy()
	return d, err
}

// ignoredPart returns the part of the destination's path that hides it from "./..." and from go mod
// tidy, or "".
func (d destination) ignoredPart() string {
	if d.relative == "." {
		return ""
	}
	for name := range strings.SplitSeq(d.relative, "/") {
		if name[0] == '_' || name[0] == '.' || name == "testdata" || name == "vendor" {
			return name
		}
	}
	within := "/" + d.relative + "/"
	for _, ignore := range d.goMod.Ignore {
		dir := "/" + path.Clean(ignore.Path) + "/"
		anyDepth := !strings.HasPrefix(ignore.Path, "./")
		if strings.HasPrefix(within, dir) || anyDepth && strings.Contains(within, dir) {
			return ignore.Path
		}
	}
	return ""
}

// path returns the file system path of a file in the destination.
func (d destination) path(name string) string {
	return filepath.Join(d.moduleRoot, d.relative, name)
}

func (d destination) goModPath() string { return filepath.Join(d.moduleRoot, "go.mod") }

// readRecords returns the text of go.mod and of any manifest, to tell whether either has changed.
func (d destination) readRecords() string {
	goMod, _ := gosource.ReadText(d.goModPath())
	sums, _ := gosource.ReadText(d.path(manifestFile))
	return goMod + sums
}

func (d destination) importPath() string {
	return path.Join(d.goMod.Module.Mod.Path, d.relative)
}

// goFiles returns the Go files in a directory of DEST that a build or test would compile. It is used
// only for defaults and warnings, so it skips what it cannot read.
func (d destination) goFiles(dir string) gosource.Files {
	files := gosource.Files{}
	entries, _ := os.ReadDir(d.path(dir))
	for _, entry := range entries {
		name := path.Join(dir, entry.Name())
		if included, _ := build.Default.MatchFile(d.path(dir), entry.Name()); !included {
			continue
		}
		if text, err := gosource.ReadText(d.path(name)); err == nil && gosource.PackageName(text) != "" {
			files[name] = text
		}
	}
	return files
}

// packageName returns the name of the package that is already in the destination, if any.
func (d destination) packageName() string {
	files := d.goFiles(".")
	if len(files) == 0 {
		return ""
	}
	return packageOf(files[files.Names()[0]])
}

func readGoMod(file string) (*modfile.File, error) {
	text, err := gosource.ReadText(file)
	if err != nil {
		return nil, err
	}
	goMod, err := modfile.Parse(file, []byte(text), nil)
	if err != nil {
		return nil, err
	}
	if goMod.Module == nil {
		return nil, fmt.Errorf("%s has no module directive", file)
	}
	return goMod, nil
}

func sameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}
