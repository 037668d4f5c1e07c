package gosource

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// ReadTree reads all files under root that have an extension, such as ".md". Like the go command,
// it skips testdata, directories whose names start with "." or "_", and the reader's ./exercise,
// which go.mod ignores.
func ReadTree(root, ext string) (Files, error) {
	files := Files{}
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if entry.IsDir() && isIgnoredDir(name) {
			return fs.SkipDir
		}
		if !entry.IsDir() && path.Ext(name) == ext {
			files[name], err = ReadText(filepath.Join(root, name))
		}
		return err
	})
	return files, err
}

func isIgnoredDir(dir string) bool {
	if dir == "exercise" {
		return true
	}
	name := path.Base(dir)
	return name == "testdata" || strings.HasPrefix(name, ".") || strings.HasPrefix(name, "_")
}

// ReadPages reads the named Markdown pages, or all pages if none is named. Names are relative to
// root, and a directory stands for its README.md.
func ReadPages(root string, names ...string) (Files, error) {
	if len(names) == 0 {
		return ReadTree(root, ".md")
	}
	pages := Files{}
	for _, name := range names {
		name = path.Clean(filepath.ToSlash(name))
		if path.Ext(name) != ".md" {
			name = path.Join(name, "README.md")
		}
		text, err := ReadText(filepath.Join(root, name))
		if err != nil {
			return nil, err
		}
		pages[name] = text
	}
	return pages, nil
}
