package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/repo/repotest"
)

func skipWithout(t *testing.T, programs ...string) {
	t.Helper()
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(program, "is not installed")
		}
	}
}

// execInCheckout returns the output and exit status of a program, if it is installed.
func execInCheckout(t *testing.T, program string, args ...string) (string, int) {
	t.Helper()
	skipWithout(t, program)
	output, status, err := repotest.Real(t).Exec(repo.CleanEnv(), program, args...)
	require.NoError(t, err)
	return output, status
}

// runInCheckout is execInCheckout for a program that must succeed.
func runInCheckout(t *testing.T, program string, args ...string) string {
	t.Helper()
	output, status := execInCheckout(t, program, args...)
	require.Zero(t, status, output)
	return output
}

// makeAsOnWindows runs make with an empty PATH, and with the variable that identifies Windows.
func makeAsOnWindows(t *testing.T, args ...string) string {
	t.Helper()
	skipWithout(t, "make")
	env := append(repo.CleanEnv(), "PATH="+t.TempDir(), "OS=Windows_NT")
	output, status, err := repotest.Real(t).Exec(env, "make", args...)
	require.NoError(t, err)
	require.Zero(t, status, output)
	return output
}

func TestMakeHelpIsGroupedAndFitsATerminal(t *testing.T) {
	help := makeAsOnWindows(t)
	assert.Regexp(t, `(?s)^Learn.*README.*go test .*make exercise .*make try .*make tour `, help)
	assert.Regexp(t, `(?s)\nMaintain.*\n  make lint `, help)
	assert.Empty(t, term.TooWide(help))

	makefile := repotest.ReadFile(t, repotest.Real(t).Path("Makefile"))
	for _, rule := range regexp.MustCompile(`(?m)^([a-z]+):`).FindAllStringSubmatch(makefile, -1) {
		if target := rule[1]; target != "help" {
			assert.Contains(t, help, "  make "+target+" ")
		}
	}
}

// cmd and PowerShell have no Unix tools, and cmd has no single quotes.
func TestMakeRunsOnlyGoOnWindows(t *testing.T) {
	const targets = "exercise try solution diff tour 03 break run play mutate explore demo " +
		"copy lift test gen check"
	for target := range strings.FieldsSeq(targets) {
		commands := makeAsOnWindows(t, "--dry-run", target)
		assert.Regexp(t, `^(go [^'\n]+\n)+$`, commands, target)
		if target != "demo" {
			assert.Contains(t, commands, quickBuild, target)
		}
	}
}

func TestMakeTakesADestWithAFinalBackslash(t *testing.T) {
	assert.Contains(t, makeAsOnWindows(t, "--dry-run", "copy", `DEST=..\shop\`), ` "../shop/" `)
}

func TestMakeIgnoresAWorkspace(t *testing.T) {
	dir := repotest.Dir(t, gosource.Files{"go.work": "go 1.26\n"})
	t.Setenv("GOWORK", filepath.Join(dir, "go.work"))
	assert.Contains(t, runInCheckout(t, "make", "diff", "CH=03"), "func Release")
}

func TestMakeDoesNotShiftArguments(t *testing.T) {
	output, status := execInCheckout(t, "make", "mutate", "CH=", "N=2")
	assert.NotZero(t, status)
	assert.Contains(t, output, "name one chapter. For example: make mutate CH=03 N=1")

	output, status = execInCheckout(t, "make", "mutate", "CH=02 1")
	assert.NotZero(t, status)
	assert.Contains(t, output, `no chapter "02 1"`)
}

// The tour is a shell script, so it cannot share the other targets' code.
func TestMakeTourReadsTheChapterAsOtherTargetsDo(t *testing.T) {
	skipWithout(t, "sh")
	for _, target := range []string{"tour", "diff"} {
		assert.Equal(t, runInCheckout(t, "make", target, "CH=03"),
			runInCheckout(t, "make", target, "CH=3 "))
		for _, bad := range []string{"0", "003", "03-safe"} {
			output, status := execInCheckout(t, "make", target, "CH="+bad)
			assert.NotZero(t, status, "%s CH=%s", target, bad)
			assert.Contains(t, output, "no chapter "+strconv.Quote(bad), target)
		}
	}
}

func TestMakePassesTheKeyPrefixUnchanged(t *testing.T) {
	for _, prefix := range []string{"", `a b'c"d\e{f}$g$(h)#i=; `} {
		dest := repotest.Dir(t, gosource.Files{"go.mod": "module shop\n"})
		runInCheckout(t, "make", "copy", "CH=04", "DEST="+dest, "KEY_PREFIX="+prefix)
		assert.Contains(t, repotest.ReadFile(t, dest+"/lock.go"), strconv.Quote(prefix)+"+name")
	}
}

func skipUnlessGitCheckout(t *testing.T) {
	t.Helper()
	if _, err := os.Stat(repotest.Real(t).Path(".git")); err != nil {
		t.Skip("not a git checkout")
	}
}

func TestGitIgnoresOnlyTheReadersExercises(t *testing.T) {
	skipUnlessGitCheckout(t)
	ignored := runInCheckout(t, "git", "check-ignore",
		"_exercise/new.go", "exercise/new.go", "internal/tools/exercise/new.go")
	assert.Equal(t, []string{"_exercise/new.go", "exercise/new.go"}, strings.Fields(ignored))
}

// Git for Windows converts line ends by default, and a shell cannot run the result.
func TestGitKeepsLineEnds(t *testing.T) {
	skipUnlessGitCheckout(t)
	checkOut := func(name string) string {
		return runInCheckout(t, "git", "-c", "core.autocrlf=true", "cat-file", "--filters", ":"+name)
	}
	assert.NotContains(t, checkOut(".ci/run"), "\r")
	assert.Contains(t, checkOut("06-redlock/production/testdata/windows.json"), "\r\n")
}
