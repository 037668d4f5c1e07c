package copylock

import (
	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

// Size is how much a first copy adds to a module.
type Size struct {
	Files     int
	CodeLines int // of Go, without the tests
	Lines     int
}

// SizeOf returns the size of a copy of the lock in dir.
func SizeOf(r *repo.Repo, dir, with string) (Size, error) {
	goMod := &modfile.File{Module: &modfile.Module{Mod: module.Version{Path: "shop"}}}
	nowhere := destination{moduleRoot: r.Path("shop"), relative: "lock", goMod: goMod}
	b, err := newBundle(r, lockDir(dir), nowhere, Options{With: with})
	if err != nil {
		return Size{}, err
	}
	size := Size{Files: len(b.files) + 1} // with the manifest
	for name, text := range b.files {
		lines := len(gosource.Lines(text))
		size.Lines += lines
		if isCode(name) {
			size.CodeLines += lines
		}
	}
	return size, nil
}
