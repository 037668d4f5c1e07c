package doccheck

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	makeOrGo     = regexp.MustCompile(`^(?:[A-Z_]+=\S* )*(make|go test|go run) (.*)`)
	packageArg   = regexp.MustCompile(`(?:-C |\./)([\w./-]+)`)
	testPattern  = regexp.MustCompile(`-(?:run|bench)[ =]['"]?([^ '"/]+)`)
	quoted       = regexp.MustCompile(`"[^"]*"|'[^']*'`)
	commentStart = regexp.MustCompile(`(^|\s)#`)
)

var errComment = errors.New("zsh and cmd do not ignore a pasted # comment: move it into the text")

func checkNoComment(line string) error {
	if hasComment(line) {
		return errComment
	}
	return nil
}

// hasComment reports whether a word outside quotes starts with "#".
func hasComment(line string) bool {
	return commentStart.MatchString(quoted.ReplaceAllString(line, "word"))
}

// checkCommand accepts a make or go command whose arguments exist, and any command that CI runs
// verbatim. Other commands need "<!-- not run: REASON -->" on the line before their code block.
func (idx *index) checkCommand(line string) error {
	if hasComment(line) {
		return nil // checkNoComment reports it.
	}
	line = strings.TrimPrefix(strings.TrimSpace(line), "$ ")
	if line == "" || strings.Contains(idx.ciScript, line) {
		return nil
	}
	match := makeOrGo.FindStringSubmatch(line)
	if match == nil {
		return fmt.Errorf("%s: not run by CI; put <!-- not run: REASON --> before the block", line)
	}
	program, args := match[1], match[2]
	if program == "make" {
		return idx.checkMakeArgs(args)
	}
	return idx.checkGoArgs(args)
}

var doubleQuoted = regexp.MustCompile(`"[^"]*"`)

func (idx *index) checkMakeArgs(args string) error {
	for arg := range strings.FieldsSeq(without(args, doubleQuoted)) {
		name, value, isVariable := strings.Cut(arg, "=")
		if !isVariable && !slices.Contains(idx.makeTargets, arg) && !idx.isLock(arg) {
			return fmt.Errorf("unknown make target %s", arg)
		}
		if name == "CH" && !idx.isLock(value) {
			return fmt.Errorf("unknown chapter %s", value)
		}
	}
	return nil
}

// isLock reports whether name is a chapter's number or a variant inside a chapter, such as "fair".
func (idx *index) isLock(name string) bool {
	for _, dir := range []string{name + "-*", "0" + name + "-*", "[0-9][0-9]-*/" + name} {
		if found, _ := fs.Glob(os.DirFS(idx.root), dir+"/lock.go"); len(found) > 0 {
			return true
		}
	}
	return false
}

// checkGoArgs checks that the packages exist and that -run and -bench match something in them.
func (idx *index) checkGoArgs(args string) error {
	var tests []string
	for _, arg := range captures(args, packageArg) {
		dir, recursive := strings.CutSuffix(path.Clean(arg), "...")
		if info, err := os.Stat(filepath.Join(idx.root, dir)); err != nil || !info.IsDir() {
			return fmt.Errorf("unknown directory %s", dir)
		}
		for testDir, names := range idx.testsByDir {
			if testDir == dir || recursive && strings.HasPrefix(testDir+"/", dir) {
				tests = append(tests, names...)
			}
		}
	}
	for _, pattern := range captures(args, testPattern) {
		if pattern == "^$" || pattern == "-" { // idioms for "no tests"
			continue
		}
		re, err := regexp.Compile(pattern)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(tests, re.MatchString) {
			return fmt.Errorf("no test matches %s", pattern)
		}
	}
	return nil
}
