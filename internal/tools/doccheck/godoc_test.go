package doccheck

import (
	"go/token"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/repo/repotest"
)

// A chapter's package comment says what each of its exported names is for.
func TestGoDocLeadsToTheLesson(t *testing.T) {
	r := repotest.Real(t)
	declarations := regexp.MustCompile(`(?m)^(const|var|func|type) `)
	for _, ch := range r.Chapters {
		output, err := exec.Command("go", "doc", "-C", r.Root, "./"+ch.Dir).CombinedOutput()
		require.NoError(t, err, "%s", output)
		comment := declarations.Split(string(output), 2)[0]
		assert.Regexp(t, `^package .*\s+Package \w+ is chapter`, comment)

		lesson, err := r.Lesson(ch.Dir)
		require.NoError(t, err)
		decls, err := lesson.Decls()
		require.NoError(t, err)
		for _, decl := range decls {
			if isMethod := strings.Contains(decl.Name, "."); token.IsExported(decl.Name) && !isMethod {
				assert.Contains(t, comment, decl.Name, ch.Dir)
			}
		}
	}
}
