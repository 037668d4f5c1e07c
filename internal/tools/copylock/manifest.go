package copylock

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

// manifestFile is written beside the lock, in the format of sha256sum. Its comments hold a record.
const manifestFile = "redislock.sum"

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
		m[name] = sum
	}
	return m, valid
}

func (m manifest) names() []string { return slices.Sorted(maps.Keys(m)) }

func (m manifest) matches(name, text string) bool { return m[name] == checksum(text) }

func (m manifest) String() string {
	var text strings.Builder
	for _, name := range m.names() {
		fmt.Fprintf(&text, "%s  %s\n", m[name], name)
	}
	return text.String()
}

// record says which lock was copied, and with which key prefix.
type record struct {
	lock   string // its directory in this repository
	prefix string
}

const recordFormat = "# lock: %s\n# key prefix: %q\n"

var recordLine = regexp.MustCompile(`^# (lock|key prefix): `)

// parseRecord returns nil unless the text of a manifest starts with a record.
func parseRecord(text string) *record {
	var r record
	if _, err := fmt.Sscanf(text, recordFormat, &r.lock, &r.prefix); err != nil {
		return nil
	}
	return &r
}

func (r record) String() string { return fmt.Sprintf(recordFormat, r.lock, r.prefix) }

// isProduction relies on a lock.go being in the chapter's own directory.
func (r record) isProduction() bool { return strings.Contains(r.lock, "/") }

func checksum(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }
