package copylock

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"

	"golang.org/x/mod/modfile"
)

// backupRoot starts with "_" so that the go command ignores the files in it.
const backupRoot = "_lift-backup"

// unusedBackupDir numbers the backups, so that one never overwrites another.
func unusedBackupDir(dest destination) string {
	for n := 1; ; n++ {
		dir := path.Join(backupRoot, strconv.Itoa(n))
		if _, err := os.Lstat(dest.path(dir)); err != nil {
			return dir
		}
	}
}

func (p *plan) install() error {
	for _, step := range p.steps() {
		if err := step(); err != nil {
			return fmt.Errorf("the command did not finish: %w\n"+
				"Nothing is lost. Fix that, and repeat it with FORCE=1", err)
		}
	}
	return nil
}

// steps returns the plan's changes. Each is atomic, and their order lets the command be repeated
// after any of them. The user's files are saved first, and nothing is removed before its successor
// is written. The manifest comes last, because until then the old one must say what is left to do.
func (p *plan) steps() (steps []func() error) {
	for _, name := range p.toBackUp {
		steps = append(steps, func() error { return p.backUp(name) })
	}
	for _, name := range p.writeOrder() {
		if name != manifestFile {
			steps = append(steps, func() error { return p.write(name, p.bundle.files[name]) })
		}
	}
	for _, name := range p.removed {
		steps = append(steps, func() error { return p.remove(name) })
	}
	if len(p.goModChanges) > 0 {
		steps = append(steps, p.writeGoMod)
	}
	if slices.Contains(p.added, manifestFile) || slices.Contains(p.changed, manifestFile) {
		steps = append(steps, func() error { return p.write(manifestFile, p.manifest) })
	}
	return steps
}

// writeOrder puts the file with the key prefix first, so that a repeated command can read it. If the
// old prefix is unknown, that file goes last, or a repeated command would keep the user's edits.
func (p *plan) writeOrder() []string {
	names := slices.Concat(p.added, p.changed)
	_, prefixFile, _ := readPrefix(p.bundle.files)
	i := slices.Index(names, prefixFile)
	if i < 0 {
		return names
	}
	others := slices.Delete(names, i, i+1)
	if p.earlier.prefix == nil && p.earlier.doubt != "" {
		return append(others, prefixFile)
	}
	return slices.Insert(others, 0, prefixFile)
}

func (p *plan) backUp(name string) error {
	info, err := os.Stat(p.dest.path(name))
	if err != nil {
		return err
	}
	data, err := os.ReadFile(p.dest.path(name))
	if err != nil {
		return err
	}
	return replaceFile(p.dest.path(p.backupDir+"/"+name), data, info.Mode().Perm())
}

func (p *plan) write(name, text string) error {
	return replaceFile(p.dest.path(name), []byte(text), 0o644)
}

// remove also removes the directories below DEST that this leaves empty.
func (p *plan) remove(name string) error {
	if err := os.Remove(p.dest.path(name)); err != nil {
		return err
	}
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		info, err := os.Lstat(p.dest.path(dir))
		if err != nil || !info.IsDir() || os.Remove(p.dest.path(dir)) != nil {
			break
		}
	}
	return nil
}

func (p *plan) writeGoMod() error {
	file, err := filepath.EvalSymlinks(filepath.Join(p.dest.moduleRoot, "go.mod"))
	if err != nil {
		return err
	}
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	return replaceFile(file, modfile.Format(p.dest.goMod.Syntax), info.Mode().Perm())
}

// temporarySuffix is fixed, so that a repeated command reuses the file that a signal left behind.
const temporarySuffix = ".lift-tmp"

// replaceFile writes a file atomically. It replaces a symbolic link, and not the link's target.
func replaceFile(file string, data []byte, perm fs.FileMode) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	temporary := file + temporarySuffix
	defer os.Remove(temporary)
	if err := os.WriteFile(temporary, data, perm); err != nil {
		return err
	}
	return os.Rename(temporary, file)
}
