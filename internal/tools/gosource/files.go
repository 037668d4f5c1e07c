// Package gosource reads Go files as text and finds declarations in them by name. It only parses,
// so it also works on a package that does not compile.
package gosource

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Files maps slash-separated file names to their contents.
type Files map[string]string

// ReadText reads a text file, drops a byte order mark and converts CRLF line endings to LF.
func ReadText(name string) (string, error) {
	data, err := os.ReadFile(name)
	text := strings.TrimPrefix(string(data), "\ufeff")
	return strings.ReplaceAll(text, "\r\n", "\n"), err
}

// ReadPackage reads the Go files in dir, except tests.
func ReadPackage(dir string) (Files, error) {
	return readDir(dir, func(name string) bool {
		return strings.HasSuffix(name, ".go") && !isTest(name)
	})
}

// ReadTests reads the Go test files in dir.
func ReadTests(dir string) (Files, error) {
	return readDir(dir, isTest)
}

func isTest(name string) bool { return strings.HasSuffix(name, "_test.go") }

func readDir(dir string, include func(name string) bool) (Files, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	files := Files{}
	for _, entry := range entries {
		if entry.IsDir() || !include(entry.Name()) {
			continue
		}
		text, err := ReadText(filepath.Join(dir, entry.Name()))
		if err != nil {
			return nil, err
		}
		files[entry.Name()] = text
	}
	return files, nil
}

// Names returns the file names in sorted order.
func (f Files) Names() []string { return slices.Sorted(maps.Keys(f)) }

// Write writes the files under dir, creating directories and overwriting files as needed.
func (f Files) Write(dir string) error {
	for name, text := range f {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// Lines splits text into lines. A final newline does not start another line.
func Lines(text string) []string {
	text = strings.TrimSuffix(text, "\n")
	if text == "" {
		return nil
	}
	return strings.Split(text, "\n")
}

// LineAt returns the number, counted from 1, of the line that contains a byte offset.
func LineAt(text string, offset int) int { return 1 + strings.Count(text[:offset], "\n") }

// Dedent removes the indentation that all non-blank lines share, and surrounding blank lines.
func Dedent(text string) string {
	lines := Lines(strings.TrimLeft(strings.TrimRight(text, " \t\n"), "\n"))
	indent := len(text)
	for _, line := range lines {
		if content := strings.TrimLeft(line, " \t"); content != "" {
			indent = min(indent, len(line)-len(content))
		}
	}
	for i, line := range lines {
		lines[i] = line[min(indent, len(line)):]
	}
	return strings.Join(lines, "\n")
}
