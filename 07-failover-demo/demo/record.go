package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"time"

	"example.com/redislock/internal/harness/redistest"
)

const (
	recordBegin = "<!-- demo -->\n"
	recordEnd   = "<!-- /demo -->"

	transcriptFile = "demo-transcript.txt"
)

// saleTable matches the log of one of the numbered acts, up to the next blank line.
var saleTable = regexp.MustCompile(`(?m)^Act \d: (.+\n)+\n`)

// record runs the demo and, if it succeeds, writes a summary between the markers in file. The
// whole log goes to transcriptFile, in the same directory.
func (d *demo) record(ctx context.Context, file string) error {
	if _, _, err := splitAtMarkers(file); err != nil { // fail before the long run
		return err
	}
	if err := d.run(ctx); err != nil {
		return err
	}
	before, after, err := splitAtMarkers(file) // the file may have been edited meanwhile
	if err != nil {
		return err
	}
	log := strings.TrimSpace(d.log.transcript.String()) + "\n"
	transcript := filepath.Join(filepath.Dir(file), transcriptFile)
	if err := os.WriteFile(transcript, []byte(log), 0o644); err != nil {
		return err
	}
	block := fmt.Sprintf("Recorded on %s with %s ([transcript](%s)).\n\n```text\n%s```\n",
		time.Now().Format(time.DateOnly), describeMachine(), transcriptFile, summarize(log))
	return os.WriteFile(file, []byte(before+recordBegin+block+recordEnd+after), 0o644)
}

// summarize drops the tables that the summary repeats, and the legend for their columns.
func summarize(log string) string {
	log, _, hasSummary := strings.Cut(log, "\n"+legend)
	if !hasSummary { // as with -json
		return log
	}
	return saleTable.ReplaceAllString(log, "")
}

func splitAtMarkers(file string) (before, after string, err error) {
	page, err := os.ReadFile(file)
	if err != nil {
		return "", "", err
	}
	before, rest, hasBegin := strings.Cut(string(page), recordBegin)
	_, after, hasEnd := strings.Cut(rest, recordEnd)
	if !hasBegin || !hasEnd {
		return "", "", fmt.Errorf("%s lacks the markers %s and %s",
			file, strings.TrimSpace(recordBegin), recordEnd)
	}
	return before, after, nil
}

func describeMachine() string {
	server, err := redistest.Version()
	if err != nil {
		server = "embedded servers"
	}
	return fmt.Sprintf("%s, %s/%s, %d CPUs", server, runtime.GOOS, runtime.GOARCH, runtime.NumCPU())
}
