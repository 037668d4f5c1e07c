package doccheck

import (
	"go/token"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/repo/repotest"
)

// A chapter's package comment calls every name that it does not mention deprecated.
func TestGoDocLeadsToTheLesson(t *testing.T) {
	r := repotest.Real(t)
	for _, ch := range r.Chapters {
		output, err := exec.Command("go", "doc", "-C", r.Root, "./"+ch.Dir).CombinedOutput()
		require.NoError(t, err, "%s", output)
		comment, _, hasOldNames := strings.Cut(string(output), "Every other name")
		if !hasOldNames {
			assert.NoFileExists(t, r.Path(ch.Dir+"/old_names.go"))
			continue
		}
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
