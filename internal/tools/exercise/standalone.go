package exercise

import (
	"fmt"
	"io"
	"slices"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/gosource"
)

// In earlier releases an exercise was standalone: a few functions with their own signatures, in a
// package of this name. Readers may still have one in their work directory.
const standalonePackage = "exercise"

func isStandalone(code gosource.Files) bool {
	return gosource.PackageName(code[code.Names()[0]]) == standalonePackage
}

// standaloneTest returns the test that a standalone exercise was created with.
func (e *Exercise) standaloneTest() string {
	fields := "Acquire: Acquire, Release: Release"
	switch e.number {
	case "04":
		fields = "Renew: Renew, Watch: Watch"
	case "07":
		fields = "Acquire: Acquire, Read: Read, Write: Write"
	}
	return fmt.Sprintf(testTemplate, standalonePackage, "Chapter"+e.number+"{"+fields+"}")
}

// showAnswer prints the declarations that the skeleton lacks. A standalone exercise has too little
// in common with the chapter's files for a diff.
func (e *Exercise) showAnswer(out io.Writer) error {
	decls, err := e.reference.Decls()
	if err != nil {
		return err
	}
	fmt.Fprint(out, term.Wrap("You began this exercise in an earlier release, so its signatures "+
		"differ. Compare it with these parts of "+inDir(e.chapterDir, e.reference)+":", ""))
	for _, decl := range decls {
		if slices.Contains(e.outline.names(), decl.Name) {
			fmt.Fprintf(out, "\n%s\n", decl.WithDoc())
		}
	}
	return nil
}
