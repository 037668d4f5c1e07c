package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRecordKeepsConcurrentEdits(t *testing.T) {
	file := filepath.Join(t.TempDir(), "README.md")
	save := func(text string) { require.NoError(t, os.WriteFile(file, []byte(text), 0o644)) }
	d := newEmbeddedDemo(t, actNoFault, "03")

	save("no markers\n")
	require.ErrorContains(t, d.record(t.Context(), file), "lacks the markers")

	const block = recordBegin + "old\n" + recordEnd
	save("before\n" + block + "\nafter\n")
	edit := func() { save("an edit\n" + block + "\nanother\n") }
	d.log.out = onOutput{text: "Act 1", call: edit}
	require.NoError(t, d.record(t.Context(), file))

	page, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Regexp(t,
		`(?s)^an edit\n<!-- demo -->\nRecorded on .*Act 1: .*<!-- /demo -->\nanother\n$`,
		string(page))
}
