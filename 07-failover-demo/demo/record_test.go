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
		`(?s)^an edit\n<!-- demo -->\nRecorded on .*<!-- /demo -->\nanother\n$`,
		string(page))
}

func TestRecordMovesTheDetailsToTheTranscript(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("README.md", []byte(recordBegin+recordEnd), 0o644))
	require.NoError(t, newEmbeddedDemo(t, actNoFault, "03").record(t.Context(), "README.md"))

	page, err := os.ReadFile("README.md")
	require.NoError(t, err)
	require.Regexp(t, `\n +03\n1 no fault +safe\n`, string(page))
	require.NotContains(t, string(page), "holders")

	transcript, err := os.ReadFile(transcriptFile)
	require.NoError(t, err)
	require.Regexp(t, `Act 1: no fault\n.*holders.*\n  03-safe-release +100  safe`, string(transcript))
}

func TestPageSummarizesItsTranscript(t *testing.T) {
	page, err := os.ReadFile("README.md")
	require.NoError(t, err)
	transcript, err := os.ReadFile(transcriptFile)
	require.NoError(t, err)
	require.Contains(t, string(page), "```text\n"+summarize(string(transcript))+"```")
}
