package copylock

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

// earlierCopy returns the manifest of the copy that is in the destination, if any.
func (d destination) earlierCopy() (manifest, error) {
	text, err := gosource.ReadText(d.path(manifestFile))
	if errors.Is(err, fs.ErrNotExist) {
		return manifest{prefix: defaultPrefix, checksums: map[string]string{}}, nil
	}
	if err != nil {
		return manifest{}, err
	}
	m, err := parseManifest(text)
	if err != nil {
		return manifest{}, err
	}
	files, err := readExisting(d.path("."), m.names()...)
	if err != nil {
		return manifest{}, err
	}
	if m.commit == "" {
		m.commit = commitOfRelease1(files)
	}
	return m, nil
}

// readExisting returns those of the named files that exist in dir.
func readExisting(dir string, names ...string) (gosource.Files, error) {
	files := gosource.Files{}
	for _, name := range names {
		text, err := gosource.ReadText(filepath.Join(dir, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		files[name] = text
	}
	return files, nil
}

// commitOfRelease1 reads the commit from the origin lines. Some may add "with changes", and those
// of a monitor that was not updated with its lock disagree.
func commitOfRelease1(files gosource.Files) string {
	var commits []string
	for _, text := range files {
		if match := originLine.FindStringSubmatch(text); match != nil && match[1] != "" {
			commits = append(commits, match[1])
		}
	}
	if len(commits) == 0 || !strings.HasPrefix(slices.Max(commits), slices.Min(commits)) {
		return unknownCommit
	}
	return slices.Max(commits)
}
