package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/repo/repotest"
)

const lock05 = "05-reentrant/lock.go"

func TestSyncSavesTheEditsThatItOverwrites(t *testing.T) {
	for _, tc := range []struct{ name, file, before, after string }{
		{"next to 04", lock05, "the minimum is", "MINE"},
		{"behind 06", "07-failover-demo/lock.go", "func quorum(", "// MINE\nfunc quorum("},
		{"whole file", "07-failover-demo/production/token.go", "\n)\n", "\n)\r\nconst MINE = 1\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			chdirToCopy(t)
			commitCopy(t)
			edit(t, tc.file, tc.before, tc.after)
			edited := repotest.ReadFile(t, tc.file)

			var out strings.Builder
			require.NoError(t, run("04", false, &out))
			backup := "_sync-backup/" + tc.file + ".1"
			assert.Contains(t, out.String(), backup)
			assert.Equal(t, edited, repotest.ReadFile(t, backup))
			assert.Empty(t, git(t, "status --porcelain"))
		})
	}
}

func TestSyncSavesOnlyWhatIsNotCommitted(t *testing.T) {
	chdirToCopy(t)
	commitCopy(t)
	edit(t, "04-watchdog/lock.go", "the minimum is", "FIRST")
	require.NoError(t, run("04", false, t.Output()))
	assert.NoDirExists(t, "_sync-backup")

	git(t, "add .")
	edit(t, "04-watchdog/lock.go", "FIRST", "SECOND")
	require.NoError(t, run("04", false, t.Output()))
	assert.Contains(t, repotest.ReadFile(t, "_sync-backup/"+lock05+".1"), "FIRST")
}

func TestSyncKeepsEveryBackupEvenWithoutGit(t *testing.T) {
	chdirToCopy(t)
	for _, text := range []string{"FIRST", "SECOND"} {
		edit(t, lock05, "the minimum is", text)
		require.NoError(t, run("04", false, t.Output()))
	}
	assert.Contains(t, repotest.ReadFile(t, "_sync-backup/"+lock05+".1"), "FIRST")
	assert.Contains(t, repotest.ReadFile(t, "_sync-backup/"+lock05+".2"), "SECOND")
}

func TestSyncOverwritesNothingThatItCannotSave(t *testing.T) {
	chdirToCopy(t)
	require.NoError(t, os.WriteFile("_sync-backup", []byte("a file in the way"), 0o644))
	edit(t, lock05, "the minimum is", "MINE")
	assert.ErrorContains(t, run("04", false, t.Output()), "the backup failed")
	assert.Contains(t, repotest.ReadFile(t, lock05), "MINE")
}

func TestAcceptSavesAnEditedRecord(t *testing.T) {
	chdirToCopy(t)
	edit(t, differencesFile, "Generated", "MINE")
	require.NoError(t, run("", true, t.Output()))
	assert.Contains(t, repotest.ReadFile(t, "_sync-backup/"+differencesFile+".1"), "MINE")
}

// commitCopy makes the copy a git repository without uncommitted changes.
func commitCopy(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	git(t, "init")
	git(t, "add .")
	git(t, "-c user.name=test -c user.email=test@example.com -c maintenance.auto=false commit -m x")
}

func git(t *testing.T, args string) string {
	cmd := exec.Command("git", strings.Fields(args)...)
	// Without the user's settings, or a hook's GIT_DIR, which names the real repository.
	cmd.Env = []string{"GIT_CONFIG_NOSYSTEM=1"}
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}
