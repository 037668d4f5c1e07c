package main

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Every make target, make variable and flag of a release still exists.
func TestReleasedCommandsExist(t *testing.T) {
	root := rootWithHistory(t)
	current := commands(t, os.DirFS(root))
	for _, commit := range releases {
		for command := range commands(t, releasedFiles(t, root, commit)) {
			assert.True(t, current[command], "%s has %q, which no longer exists", commit, command)
		}
	}
}

// commands returns what a user of a tree can type, such as "make lift DEST=" and "demo -quick".
func commands(t *testing.T, tree fs.FS) map[string]bool {
	all := map[string]bool{}
	for _, command := range append(makeTargets(t, tree), flags(t, tree)...) {
		all[command] = true
	}
	return all
}

var (
	rulePattern     = regexp.MustCompile(`(?m)^([a-z]+|\$\(CHAPTERS\)):([^#\n]*).*\n((?:\t.*\n)*)`)
	variablePattern = regexp.MustCompile(`\$\((ACCEPT|ADDRS|CH|DEST|N|PAGES|PKG|TTL|WITH)\)`)

	// flagPattern matches a definition such as flags.StringVar(&addr, "addr", ...).
	flagPattern = regexp.MustCompile(
		`\bflags?\.(?:Bool|Duration|Func|Int|String)\w*\((?:&[\w.]+, )?"([a-z-]+)",`)
)

func makeTargets(t *testing.T, tree fs.FS) (found []string) {
	rules := rulePattern.FindAllStringSubmatch(readFiles(t, tree, "Makefile")["Makefile"], -1)
	require.NotEmpty(t, rules)
	recipes := map[string]string{}
	for _, rule := range rules {
		recipes[rule[1]] = rule[3]
	}
	for _, rule := range rules {
		name, prerequisites, recipe := rule[1], rule[2], rule[3]
		for _, target := range strings.Fields(prerequisites) {
			recipe += recipes[target] // an alias accepts the variables of its target
		}
		found = append(found, "make "+name)
		for _, match := range variablePattern.FindAllStringSubmatch(recipe, -1) {
			found = append(found, "make "+name+" "+match[1]+"=")
		}
	}
	return found
}

// flagFiles has the files that define a command's flags, in any release or today.
var flagFiles = map[string][]string{
	"demo":       {"07-failover-demo/demo/*.go"},
	"audit":      {"07-failover-demo/monitor/audit/*.go"},
	"benchmarks": {"docs/benchmarks/*.go"},
	"go test": {
		"internal/contract/*.go", "internal/explore/*.go",
		"internal/modelcheck/*.go", "internal/story/*.go",
	},
}

func flags(t *testing.T, tree fs.FS) (found []string) {
	for command, patterns := range flagFiles {
		for _, source := range readFiles(t, tree, patterns...) {
			for _, match := range flagPattern.FindAllStringSubmatch(source, -1) {
				found = append(found, command+" -"+match[1])
			}
		}
	}
	require.NotEmpty(t, found)
	return found
}
