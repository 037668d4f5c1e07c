package game

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEncodeRoundTripsWithOneLinePerEntry(t *testing.T) {
	levels := []Level{{
		Folder: "01",
		Text:   Text{Goal: `{"a\\": [1, "}`},
		Code:   []string{"if a < b {", "\treturn `x`"},
		Spans:  [][2]int{{0, 1}},
		Rows:   [][]string{{"1s", "SETNX → 1"}, {}},
		States: map[string]State{
			"": {Rows: []int{}}, "A": {Rows: []int{0, 1}, Spans: map[string]int{"A": 0}},
		},
	}, {Folder: "02"}}
	text, err := Encode(levels)
	require.NoError(t, err)
	require.Contains(t, string(text), "\n   [\"1s\",\"SETNX → 1\"],\n")
	require.Contains(t, string(text), "\n   \"A\": {\"rows\": [0,1],\"spans\": {\"A\": 0}}\n")

	file := filepath.Join(t.TempDir(), "levels.js")
	require.NoError(t, os.WriteFile(file, text, 0o644))
	read, err := Read(file)
	require.NoError(t, err)
	require.Equal(t, levels, read)
}

func TestBreakingListsShortestFirst(t *testing.T) {
	l := Level{States: map[string]State{
		"": {}, "A": {}, "AB": {Final: true}, "AA": {},
		"AAB": {Final: true, Violation: 1}, "B": {Final: true, Violation: 2},
	}}
	require.Equal(t, []string{"AAB", "AB", "B"}, l.Complete())
	require.Equal(t, []string{"B", "AAB"}, l.Breaking(""))
	require.Equal(t, []string{"AAB"}, l.Breaking("A"))
	require.Empty(t, l.Breaking("AB"))
}
