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

// CopySize returns the size of what [Copy] writes.
func CopySize(r *repo.Repo, lock string) (Size, error) {
	dir, err := chapterDir(r, lock)
	if err != nil {
		return Size{}, err
	}
	return sizeOf(lockGoBundle(r, dir, emptyDestination(r), Options{}))
}

// LiftSize returns the size of what [Lift] writes.
func LiftSize(r *repo.Repo, lock, with string) (Size, error) {
	dir, err := productionDir(r, lock)
	if err != nil {
		return Size{}, err
	}
	return sizeOf(productionBundle(r, dir, emptyDestination(r), Options{With: with}))
}

// emptyDestination is a directory that does not exist.
func emptyDestination(r *repo.Repo) destination {
	goMod := &modfile.File{Module: &modfile.Module{Mod: module.Version{Path: "shop"}}}
	return destination{moduleRoot: r.Path("shop"), relative: "lock", goMod: goMod}
}

func sizeOf(b *bundle, err error) (Size, error) {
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
