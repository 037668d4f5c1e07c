package exercise

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/tools/repo"
)

// concurrentChapters are those in which the reader starts goroutines.
var concurrentChapters = []string{"04", "06"}

var errNoRaceDetector = errors.New("this machine cannot build or start the race detector")

// passesRaceDetector runs the judge again under the race detector, and prints the result.
func (e *Exercise) passesRaceDetector(out io.Writer, tmp string) (bool, error) {
	fmt.Fprintln(out, "Testing again under the race detector. Its first build is slow.")
	binary, err := buildTest(e.repo, e.workDir, tmp, "-race")
	if err != nil { // The solution has already compiled without it.
		return false, errNoRaceDetector
	}
	env := append(repo.CleanEnv(), "GORACE=halt_on_error=1")
	output, passed, err := e.runJudge(env, binary, 5*judgeTimeout)
	if err != nil {
		return false, err
	}
	_, race, found := strings.Cut(output, "WARNING: DATA RACE\n")
	switch {
	case found:
		fmt.Fprintln(out, e.describeRace(race))
		return false, nil
	case passed:
		fmt.Fprint(out, "It found no data race.\n\n")
		return true, nil
	case !strings.Contains(output, "=== RUN"):
		return false, errNoRaceDetector
	default: // The solution depends on the order in which its goroutines run.
		fmt.Fprintln(out, "\n"+e.condense(output))
		return false, nil
	}
}

var raceAccess = regexp.MustCompile(`(?i)^(?:previous )?((?:atomic )?(?:read|write)) at `)

// describeRace reduces the detector's report to the reader's line in each of the two accesses.
func (e *Exercise) describeRace(report string) string {
	var accesses []string
	for _, stack := range paragraphs(report) {
		kind := raceAccess.FindStringSubmatch(stack)
		frames := e.readerFrames(stack)
		if kind != nil && len(frames) > 0 {
			accesses = append(accesses, "  "+strings.ToLower(kind[1])+" at "+frames[0]+"\n")
		}
	}
	if len(accesses) == 0 {
		return "It found a data race:\n" + report
	}
	return "It found a data race:\n" + strings.Join(accesses, "") +
		term.Wrap("Two goroutines share a variable without synchronization. Send the value over "+
			"a channel, or hold a mutex at every read and write. A named result is also read "+
			"when its function returns, after any deferred Unlock.", "")
}
