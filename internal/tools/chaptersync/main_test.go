package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo/repotest"
)

func TestChaptersAreInSync(t *testing.T) {
	t.Chdir(repotest.Real(t).Root)
	if err := run("", false); err != nil {
		t.Fatal(err)
	}
}

func TestSyncCopiesSharedCode(t *testing.T) {
	chdirToCopy(t)
	edit(t, "05-reentrant/production/timeout.go", "// contextErr is", "// contextErr is EDITED")
	edit(t, "05-reentrant/production/wait.go", "// waitState", "const added = 1\n\n// waitState")
	require.ErrorContains(t, run("", false), "EDITED")

	require.NoError(t, run("05", false))
	const oldest = "internal/deprecated/01-naive-setnx/timeout.go"
	assert.Contains(t, repotest.ReadFile(t, oldest), "EDITED")
	assert.NotContains(t, repotest.ReadFile(t, oldest), "inFuture")
	newest := repotest.ReadFile(t, "07-failover-demo/production/wait.go")
	assert.Contains(t, newest, "const added")
	assert.Contains(t, newest, "package failover")
}

func TestSyncCoversEachLockGo(t *testing.T) {
	chdirToCopy(t)
	edit(t, "04-watchdog/lock.go", "the minimum is", "the EDITED minimum is")
	require.ErrorContains(t, run("", false), "EDITED")

	require.NoError(t, run("04", false))
	for _, dir := range []string{"01-naive-setnx", "05-reentrant", "07-failover-demo"} {
		assert.Contains(t, repotest.ReadFile(t, dir+"/lock.go"), "EDITED")
	}

	// Chapter 06's Watch has other parameters, so it has to be edited by hand.
	edit(t, "04-watchdog/lock.go", "time.Until(deadline)", "time.Until(deadline)/2")
	require.ErrorContains(t, run("04", false), "time.Until(deadline)/2")
	assert.Contains(t, repotest.ReadFile(t, "05-reentrant/lock.go"), "time.Until(deadline)/2")
}

// Chapter 07 gets its code through 06.
func TestSyncContinuesPastALockThatHasTheChange(t *testing.T) {
	for _, tc := range []struct{ name, file, before, after string }{
		{"identical file", "/production/wait.go", "// waitState", "// EDITED"},
		{"identical declaration", "/lock.go", "the minimum is", "EDITED"},
		{"differing declaration", "/lock.go", "time.Until(deadline)", "EDITED"},
		{"new declaration", "/production/errors.go", "\n)\n", "\n)\n\nconst EDITED = 1\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			chdirToCopy(t)
			commitCopy(t)
			edit(t, "04-watchdog"+tc.file, tc.before, tc.after)
			edit(t, "06-redlock"+tc.file, tc.before, tc.after)

			require.NoError(t, run("04", false))
			assert.Contains(t, repotest.ReadFile(t, "07-failover-demo"+tc.file), "EDITED")
		})
	}
}

func TestSyncKeepsEditsToCodeThatTheChapterDoesNotShare(t *testing.T) {
	for _, tc := range []struct{ name, file, before, after string }{
		{"missing in 04", "/lock.go", "func quorum(", "// KEPT\nfunc quorum("},
		{"different in 04", "/lock.go", "func Watch(", "// KEPT\nfunc Watch("},
		{"new declaration", "/production/errors.go", "\n)\n", "\n)\n\nconst KEPT = 1\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			chdirToCopy(t)
			commitCopy(t)
			edit(t, "04-watchdog/lock.go", "the minimum is", "COPIED")
			edit(t, "07-failover-demo"+tc.file, tc.before, tc.after)

			assert.ErrorContains(t, run("04", false), "remain after make sync CH=04")
			assert.Contains(t, repotest.ReadFile(t, "07-failover-demo/lock.go"), "COPIED")
			assert.Contains(t, repotest.ReadFile(t, "07-failover-demo"+tc.file), "KEPT")
		})
	}
}

func TestSyncContinuesPastSeveralLocksThatHaveTheChange(t *testing.T) {
	chdirToCopy(t)
	commitCopy(t)
	for _, dir := range []string{"07-failover-demo", "06-redlock", "04-watchdog"} {
		edit(t, dir+"/production/wait.go", "// waitState", "// EDITED")
	}

	require.NoError(t, run("07", false))
	assert.Contains(t, repotest.ReadFile(t, "05-reentrant/production/wait.go"), "EDITED")
}

// Both edits are in files that all locks share. Only chapter 06 lies between them.
func TestSyncKeepsAnEditBehindALockThatIsUpToDate(t *testing.T) {
	for _, tc := range []struct {
		name, first, second string
		hasGit              bool
	}{
		{"04 first", "04", "07", true},
		{"07 first", "07", "04", true},
		{"without git", "04", "07", false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			chdirToCopy(t)
			if tc.hasGit {
				commitCopy(t)
			}
			edit(t, "04-watchdog/production/wait.go", "// waitState", "// EDITED")
			edit(t, "07-failover-demo/production/token.go", "\n)\n", "\n)\n\nconst ADDED = 1\n")

			require.ErrorContains(t, run(tc.first, false), "differ in new ways")
			require.NoError(t, run(tc.second, false))
			for _, dir := range []string{"04-watchdog", "07-failover-demo"} {
				assert.Contains(t, repotest.ReadFile(t, dir+"/production/wait.go"), "EDITED")
				assert.Contains(t, repotest.ReadFile(t, dir+"/production/token.go"), "ADDED")
			}
		})
	}
}

func TestSyncComparesRetryWithWaitForLock(t *testing.T) {
	chdirToCopy(t)
	edit(t, "03-safe-release/lock.go", " + mathrand.N(delay/2)", " + mathrand.N(delay)")
	assert.ErrorContains(t, run("03", false), "mathrand.N(delay)")
}

func TestSyncReportsChangeThatItCannotCopy(t *testing.T) {
	chdirToCopy(t)
	edit(t, "05-reentrant/production/scripts.go", "depth > 1", "depth > 2")

	assert.ErrorContains(t, run("05", false), "depth > 2")
	assert.NotContains(t, repotest.ReadFile(t, "04-watchdog/production/scripts.go"), "depth")
	assert.NoError(t, run("", true))
	assert.NoError(t, run("", false))
	assert.ErrorContains(t, run("99", false), "unknown chapter")
}

func TestSyncReportsLocksThatNoLongerCompile(t *testing.T) {
	chdirToCopy(t)
	edit(t, "04-watchdog/production/wait.go", "newWaitState(", "startWaiting(")
	edit(t, "04-watchdog/production/locker.go", "newWaitState(", "startWaiting(")
	require.Error(t, run("04", false))

	assert.ErrorContains(t, checkLocksCompile(), "newWaitState undefined")
}

func TestFindChapter(t *testing.T) {
	for name, want := range map[string]string{
		"04":   "04-watchdog",
		"4":    "04-watchdog",
		"fair": "04-watchdog/fair",
	} {
		dir, err := findChapter(name)
		require.NoError(t, err)
		assert.Equal(t, want, dir)
	}
}

func TestChangedLinesAnywhereInADeclaration(t *testing.T) {
	const lines = "func f() {\n1\n2\n3\n4\n5\n6\n7\n8\n9\n}"
	assert.Equal(t, "-1\n+x\n", changedLines(lines, strings.Replace(lines, "1", "x", 1)))
	assert.Equal(t, "-9\n+x\n", changedLines(lines, strings.Replace(lines, "9", "x", 1)))
	assert.Equal(t, "-1\n+x\n-9\n+y\n",
		changedLines(lines, strings.NewReplacer("1", "x", "9", "y").Replace(lines)))
}

// chdirToCopy makes the test work on a copy of the locks.
func chdirToCopy(t *testing.T) {
	t.Chdir(repotest.Real(t).Root)
	dirs, err := filepath.Glob("[0-9][0-9]-*")
	require.NoError(t, err)
	root := t.TempDir()
	for _, dir := range append(dirs, "internal/deprecated", filepath.Dir(differencesFile)) {
		require.NoError(t, os.CopyFS(filepath.Join(root, dir), os.DirFS(dir)))
	}
	for _, name := range []string{"go.mod", "go.sum"} {
		require.NoError(t, gosource.Files{name: repotest.ReadFile(t, name)}.Write(root))
	}
	t.Chdir(root)
}

// commitCopy makes that copy a git repository without uncommitted changes.
func commitCopy(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	for _, args := range []string{
		"init",
		"add .",
		"-c user.name=test -c user.email=test@example.com -c maintenance.auto=false commit -m copy",
	} {
		cmd := exec.Command("git", strings.Fields(args)...)
		// Without the user's settings, or a hook's GIT_DIR, which names the real repository.
		cmd.Env = []string{"GIT_CONFIG_NOSYSTEM=1"}
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
}

func edit(t *testing.T, path, before, after string) {
	text := repotest.ReadFile(t, path)
	require.Contains(t, text, before)
	require.NoError(t, os.WriteFile(path, []byte(strings.Replace(text, before, after, 1)), 0o644))
}
