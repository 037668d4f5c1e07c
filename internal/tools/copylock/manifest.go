package copylock

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

// manifestFile is written beside the lock, in the format of sha256sum. Its comments hold a record.
const manifestFile = "redislock.sum"

// earlierManifest is the manifestFile that a destination already has, if any.
type earlierManifest struct {
	manifest
	record  *record // nil if there is none, or the file is damaged
	text    string
	exists  bool
	damaged bool // as by a merge conflict
}

func readManifest(file string) (earlierManifest, error) {
	text, err := gosource.ReadText(file)
	if errors.Is(err, fs.ErrNotExist) {
		return earlierManifest{}, nil
	}
	if err != nil {
		return earlierManifest{}, err
	}
	checksums, valid := parseManifest(text)
	m := earlierManifest{manifest: checksums, text: text, exists: true, damaged: !valid}
	if valid {
		m.record = parseRecord(text)
	}
	return m, nil
}

// manifest maps the name of each file that was copied to its checksum.
type manifest map[string]string

var manifestLine = regexp.MustCompile(`^([0-9a-f]{64})\s+(\S+)$`)

// parseManifest skips lines that it does not understand, such as merge conflict markers, and
// reports whether it understood all. Skipping is safe: a file without a checksum is backed up.
func parseManifest(text string) (m manifest, valid bool) {
	m = manifest{}
	valid = true
	for _, line := range gosource.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || recordLine.MatchString(line) {
			continue
		}
		match := manifestLine.FindStringSubmatch(line)
		if match == nil || !fs.ValidPath(match[2]) || !filepath.IsLocal(match[2]) {
			valid = false
			continue
		}
		sum, name := match[1], match[2]
		if other, listed := m[name]; listed && other != sum {
			valid = false
		}
		m[name] = sum
	}
	return m, valid
}

func (m manifest) names() []string { return slices.Sorted(maps.Keys(m)) }

func (m manifest) matches(name, text string) bool { return m[name] == checksum(text) }

func (m manifest) matchesAll(files gosource.Files) bool {
	return !slices.ContainsFunc(files.Names(), func(name string) bool {
		return !m.matches(name, files[name])
	})
}

func (m manifest) String() string {
	var text strings.Builder
	for _, name := range m.names() {
		fmt.Fprintf(&text, "%s  %s\n", m[name], name)
	}
	return text.String()
}

// record says where a copy came from, and with which key prefix.
type record struct {
	lock    string // its directory in this repository
	prefix  string
	release int
	commit  string
}

var (
	recordLine = regexp.MustCompile(`^# (lock|key prefix|release|commit): (.*)`)
	commitLine = regexp.MustCompile(`(?m)^# commit: .*\n`)
)

// parseRecord returns nil unless the text of a manifest has exactly one record.
func parseRecord(text string) *record {
	fields := map[string]string{}
	for _, line := range gosource.Lines(text) {
		match := recordLine.FindStringSubmatch(strings.TrimSpace(line))
		if match == nil {
			continue
		}
		if _, repeated := fields[match[1]]; repeated {
			return nil
		}
		fields[match[1]] = match[2]
	}
	prefix, err := strconv.Unquote(fields["key prefix"])
	if err != nil {
		return nil
	}
	// Release 1 was the first to write a record, and the only one to leave out its number.
	release, err := strconv.Atoi(cmp.Or(fields["release"], "1"))
	if err != nil || release < 1 {
		return nil
	}
	return &record{lock: fields["lock"], prefix: prefix, release: release, commit: fields["commit"]}
}

func (r record) String() string {
	return fmt.Sprintf("# lock: %s\n# key prefix: %q\n# release: %d\n# commit: %s\n",
		r.lock, r.prefix, r.release, r.commit)
}

func withoutCommit(manifest string) string { return commitLine.ReplaceAllString(manifest, "") }

// isProduction relies on a lock.go being in the chapter's own directory.
func (r record) isProduction() bool { return strings.Contains(r.lock, "/") }

func checksum(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }
