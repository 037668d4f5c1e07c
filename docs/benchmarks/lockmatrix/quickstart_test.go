package lockmatrix

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The page's commands, run in a Go 1.21 module, print the page's verdict and change no file.
func TestQuickStart(t *testing.T) {
	module := filepath.Join(t.TempDir(), "my shop")
	t.Setenv("TMPDIR", t.TempDir()) // for the workspace
	require.NoError(t, os.CopyFS(module, os.DirFS("testdata/shop")))
	before := readTree(t, module)

	out, err := shell(filepath.Join(module, "lock"), quickStartCommands(t))
	require.Error(t, err, "the textbook lock has weaknesses")
	verdict := regexp.MustCompile(`(?s)--- FAIL: TestMyLock .*?\n(.*?)\n *\n *--- FAIL`)
	match := verdict.FindStringSubmatch(out)
	require.NotNil(t, match, out)
	unindented := regexp.MustCompile(`(?m)^    `).ReplaceAllString(match[1], "")
	checkBlock(t, "verdict", "```text\n"+unindented+"\n```\n")

	// A colleague has no clone, and is not affected by the adapter.
	out, err = shell(module, "go vet ./... && go test ./... && go mod tidy")
	require.NoError(t, err, out)
	assert.Equal(t, before, readTree(t, module))
}

// quickStartCommands returns the page's first shell block, with the path of this clone.
func quickStartCommands(t *testing.T) string {
	page, err := os.ReadFile(pagePath)
	require.NoError(t, err)
	_, rest, _ := strings.Cut(strings.ReplaceAll(string(page), "\r\n", "\n"), "```sh\n")
	commands, _, _ := strings.Cut(rest, "```")
	require.Contains(t, commands, "/path/to/clone")
	clone, err := filepath.Abs("../../..")
	require.NoError(t, err)
	return strings.ReplaceAll(commands, "/path/to/clone", "'"+clone+"'")
}

func shell(dir, commands string) (string, error) {
	cmd := exec.Command("sh", "-c", commands)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func readTree(t *testing.T, root string) map[string]string {
	files := map[string]string{}
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		files[path] = string(content)
		return err
	})
	require.NoError(t, err)
	return files
}
