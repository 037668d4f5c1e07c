package docgen

import (
	"fmt"
	"regexp"
	"strings"

	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/tools/gotest"
	"example.com/redislock/internal/tools/repo"
)

// output runs a go test command and shows it with its output.
func (g *generator) output(_ page, args []string) (string, error) {
	command := strings.Join(args, " ")
	if !strings.HasPrefix(command, "go test ") {
		return "", fmt.Errorf("%q: only go test is allowed", command)
	}
	result, err := gotest.Run(g.repo, repo.CleanEnv(), args[2:]...)
	if err != nil {
		return "", err
	}
	text := stabilize(result.Output)
	if !result.Passed {
		text += "(exit status 1)\n"
	}
	if line := term.TooWide(text); line != "" {
		return "", fmt.Errorf("%s prints a line wider than a terminal: %s", command, line)
	}
	return fence("console", "$ "+command+"\n"+text), nil
}

var (
	downloadLine    = regexp.MustCompile(`(?m)^go: downloading .*\n`)
	packageDuration = regexp.MustCompile(`(?m)^((?:ok|FAIL)[ \t]+\S+[ \t]+)(?:[0-9.]+s|\(cached\))`)
	testDuration    = regexp.MustCompile(`(?m)^( *--- (?:PASS|FAIL|SKIP): .*)\([0-9.]+s\)$`)
	trailingSpace   = regexp.MustCompile(`(?m)[ \t\r]+$`)
)

// stabilize removes what differs from run to run. The times in a timeline are virtual, and stay.
func stabilize(text string) string {
	text = downloadLine.ReplaceAllString(text, "")
	text = packageDuration.ReplaceAllString(text, "${1}…s")
	text = testDuration.ReplaceAllString(text, "${1}(…s)")
	return trailingSpace.ReplaceAllString(text, "")
}
