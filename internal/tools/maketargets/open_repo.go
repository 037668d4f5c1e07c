package main

// This program also runs without a clone, as "go run IMPORT-PATH@version". Each command chooses one
// of the functions below to say what it needs in that case.

import (
	"errors"
	"fmt"

	"example.com/redislock/internal/tools/repo"
)

// checkout opens the repository that contains the working directory.
func checkout() (*repo.Repo, error) {
	r, err := repo.Current()
	if err != nil {
		return nil, errors.Join(err, repo.NeedsCheckoutError())
	}
	return r, nil
}

// anySource is like checkout, but also accepts the read-only source in Go's module cache.
func anySource() (*repo.Repo, error) { return repo.CurrentOrCompiled() }

// checkoutOrCopy is like checkout, but makes a writable copy of the source if there is none.
func checkoutOrCopy() (*repo.Repo, error) {
	if r, err := repo.Current(); err == nil && !repo.InModuleCache(r.Root) {
		return r, nil
	}
	r, err := anySource()
	if err != nil {
		return nil, err
	}
	return copyAndAnnounce(r)
}

func copyAndAnnounce(r *repo.Repo) (*repo.Repo, error) {
	copied, err := r.Copy()
	if err != nil {
		return nil, err
	}
	fmt.Printf("Copied the repository. Continue there:\n  cd %s\n\n", copied.Root)
	return copied, nil
}
