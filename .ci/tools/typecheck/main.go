// Typecheck verifies that the packages below a directory, and their tests, are valid on other
// operating systems. It is much faster than cross-compiling.
package main

import (
	"fmt"
	"os"

	"golang.org/x/tools/go/packages"
)

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: typecheck DIR GOOS...")
		os.Exit(2)
	}
	failed := false
	for _, goos := range os.Args[2:] {
		pkgs, err := packages.Load(&packages.Config{
			// Without NeedDeps, the go command would compile the dependencies.
			Mode:  packages.NeedName | packages.NeedImports | packages.NeedDeps | packages.NeedTypes,
			Dir:   os.Args[1],
			Tests: true,
			Env:   append(os.Environ(), "GOOS="+goos, "CGO_ENABLED=0"),
		}, "./...")
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
		}
		errorCount := packages.PrintErrors(pkgs)
		fmt.Printf("%s: %d packages, %d errors\n", goos, len(pkgs), errorCount)
		failed = failed || err != nil || errorCount > 0
	}
	if failed {
		os.Exit(1)
	}
}
