package mutation

import (
	"fmt"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

// entry is one paragraph of a list file, such as mutations.txt. Each line is "key value", and a key
// may repeat. An indented line continues the previous value, and # starts a comment line.
type entry map[string][]string

// text returns all values of a key, joined by spaces.
func (e entry) text(key string) string { return strings.Join(e[key], " ") }

// readEntries reads a list file in which every entry has the required keys.
func readEntries(r *repo.Repo, file string, required, optional []string) ([]entry, error) {
	text, err := gosource.ReadText(r.Path(file))
	if err != nil {
		return nil, err
	}
	entries, err := parseEntries(text, slices.Concat(required, optional))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if len(entries) == 0 {
		return nil, fmt.Errorf("%s is empty", file)
	}
	for i, e := range entries {
		for _, key := range required {
			if e.text(key) == "" {
				return nil, fmt.Errorf("%s: entry %d needs %q", file, i+1, key)
			}
		}
	}
	return entries, nil
}

func parseEntries(text string, keys []string) ([]entry, error) {
	var entries []entry
	var current entry // nil between paragraphs
	var key string
	for i, line := range gosource.Lines(text) {
		switch {
		case strings.HasPrefix(line, "#"):
		case strings.TrimSpace(line) == "":
			current = nil
		case line[0] == ' ' || line[0] == '\t':
			if current == nil {
				return nil, fmt.Errorf("line %d: an entry cannot start with an indented line", i+1)
			}
			values := current[key]
			values[len(values)-1] += " " + strings.TrimSpace(line)
		default:
			key = strings.Fields(line)[0]
			if !slices.Contains(keys, key) {
				return nil, fmt.Errorf("line %d: unknown key %q, want one of %q", i+1, key, keys)
			}
			if current == nil {
				current = entry{}
				entries = append(entries, current)
			}
			current[key] = append(current[key], strings.TrimSpace(line[len(key):]))
		}
	}
	return entries, nil
}
