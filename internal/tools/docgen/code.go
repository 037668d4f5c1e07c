package docgen

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"strings"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/textdiff"
)

// code shows a Go file, or declarations from a file or a package directory.
func (g *generator) code(_ page, args []string) (string, error) {
	location, names, ok := strings.Cut(args[0], "#")
	if !ok && filepath.Ext(location) == ".go" && len(args) == 1 {
		text, err := gosource.ReadText(g.repo.Path(location))
		return fence("go", strings.TrimSpace(text)), err
	}
	if !ok {
		return "", fmt.Errorf("%q names no declaration; usage: %s", args[0], codeUsage)
	}
	mode := strings.Join(args[1:], " ")
	var excerpts []string
	for name := range strings.SplitSeq(names, ",") {
		files, err := filesToSearch(g.repo.Path(location), name)
		if err != nil {
			return "", err
		}
		text, err := excerpt(files, name, mode)
		if err != nil {
			return "", fmt.Errorf("%s: %w", location, err)
		}
		excerpts = append(excerpts, text)
	}
	language := "go"
	if mode == "lua" || mode == "sql" {
		language = mode
	}
	return fence(language, strings.Join(excerpts, "\n\n")), nil
}

// diff shows the edits that turn one function's body into another's.
func (g *generator) diff(_ page, args []string) (string, error) {
	files, err := filesToSearch(g.repo.Path(args[0]), args[1])
	if err != nil {
		return "", err
	}
	before, err := excerpt(files, args[1], "body")
	if err != nil {
		return "", err
	}
	after, err := excerpt(files, args[2], "body")
	if err != nil {
		return "", err
	}
	return fence("diff", strings.TrimSuffix(textdiff.Compact(before, after), "\n")), nil
}

// filesToSearch reads a file or a package. It includes the package's tests only if the package
// itself does not declare name, because an external test package may reuse its names.
func filesToSearch(location, name string) (gosource.Files, error) {
	if filepath.Ext(location) == ".go" {
		text, err := gosource.ReadText(location)
		return gosource.Files{filepath.Base(location): text}, err
	}
	files, err := gosource.ReadPackage(location)
	if err != nil {
		return nil, err
	}
	if _, err := files.Find(name); !errors.Is(err, gosource.ErrNotFound) {
		return files, err
	}
	tests, err := gosource.ReadTests(location)
	maps.Copy(files, tests)
	return files, err
}

func excerpt(files gosource.Files, name, mode string) (string, error) {
	decl, err := files.Find(name)
	if err != nil {
		return "", err
	}
	if statement, ok := strings.CutPrefix(mode, "from "); ok {
		return decl.From(statement)
	}
	switch mode {
	case "":
		return decl.WithDoc(), nil
	case "body":
		return decl.Body()
	case "lua", "sql":
		text, err := files.StringValue(name)
		return gosource.Dedent(text), err
	default:
		return "", fmt.Errorf("unknown option %q; usage: %s", mode, codeUsage)
	}
}
