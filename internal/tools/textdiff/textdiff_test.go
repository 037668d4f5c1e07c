package textdiff

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// letters puts each letter on a line of its own.
func letters(text string) string { return strings.Join(strings.Split(text, ""), "\n") }

func TestUnified(t *testing.T) {
	a := Side{"a", letters("abcdefghijklmnopqrstuvwxyz")}
	b := Side{"b", letters("abcdefGhijklmnopqrstuvwxyz!")}
	assert.Equal(t, "--- a\n+++ b\n"+
		"@@ -4,7 +4,7 @@\n d\n e\n f\n-g\n+G\n h\n i\n j\n"+
		"@@ -24,3 +24,4 @@\n x\n y\n z\n+!\n", Unified(a, b))
	assert.Empty(t, Unified(a, a))
	assert.Equal(t, "--- \n+++ \n@@ -0,0 +1 @@\n+x\n", Unified(Side{}, Side{Text: "x\n"}))
	assert.Equal(t, "--- \n+++ \n@@ -1,2 +0,0 @@\n-x\n-y\n", Unified(Side{Text: "x\ny"}, Side{}))
}

func TestHunkHeaderNamesTheDeclaration(t *testing.T) {
	before := Side{Text: "func F() {\n" + letters("12345}")}
	after := Side{Text: "func F() {\n" + letters("12346}")}
	assert.Contains(t, Unified(before, after), "@@ -3,5 +3,5 @@ func F()\n")
}

func TestCompact(t *testing.T) {
	assert.Equal(t, " b\n-c\n d\n ...\n g\n+h\n", Compact(letters("abcdefg"), letters("abdefgh")))
}

func TestUnchangedLinesStayUnchangedInALargeDiff(t *testing.T) {
	before := letters(strings.Repeat("c", 100) + "same" + strings.Repeat("b", 100))
	after := letters(strings.Repeat("x", 100) + "same" + strings.Repeat("y", 100))
	assert.Contains(t, Unified(Side{Text: before}, Side{Text: after}), "\n s\n a\n m\n e\n")
}
