package docgen

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"example.com/redislock/internal/harness/sim"
)

// matrix shows the verdict of every scenario with every lock.
func (g *generator) matrix(p page, _ []string) (string, error) {
	locks := []string{"00"}
	header := []string{"Scenario", "mutex"}
	for _, ch := range g.repo.Chapters {
		locks = append(locks, ch.Number)
		header = append(header, fmt.Sprintf("[%s](%s)", ch.Number, p.linkTo(ch.Dir)))
	}
	header = append(header, "Violation")
	table := tableRow(header) + tableRow(slices.Repeat([]string{"---"}, len(header)))
	for _, ch := range g.repo.Chapters {
		for _, s := range ch.Scenarios {
			records, err := g.recordsOf(s.Test)
			if err != nil {
				return "", err
			}
			row := []string{fmt.Sprintf("[%s](%s#L%d)", titleOf(s.Test), p.linkTo(s.File), s.Line)}
			for _, lock := range locks {
				row = append(row, verdictCell(records, lock))
			}
			row = append(row, violationCell(records))
			table += tableRow(row)
		}
	}
	return table, nil
}

func tableRow(cells []string) string { return "| " + strings.Join(cells, " | ") + " |\n" }

// shortVerdicts keep the table narrow enough for GitHub.
var shortVerdicts = map[sim.Verdict]string{
	sim.TwoHolders:    "two holders",
	sim.DeletedOthers: "wrong release",
	sim.Stuck:         "stuck",
	sim.StaleWrite:    "stale write",
	sim.SelfBlocked:   "deadlock",
}

func verdictCell(records []sim.Record, lock string) string {
	r, err := findLock(records, lock)
	if err != nil {
		return "" // the scenario does not apply to this lock
	}
	if r.Finding.Verdict == sim.Safe {
		return "✓"
	}
	return "✗"
}

// violationCell lists the ways in which the locks fail a scenario.
func violationCell(records []sim.Record) string {
	var names []string
	for _, r := range records {
		if verdict := r.Finding.Verdict; verdict != sim.Safe {
			names = append(names, cmp.Or(shortVerdicts[verdict], string(verdict)))
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", ")
}

var (
	camelCaseWord = regexp.MustCompile(`[A-Z]+[a-z0-9]*`)
	redisCommands = []string{"GET", "DEL", "EXPIRE"}
)

// titleOf turns TestGetThenDelInterleaved into "GET then DEL interleaved".
func titleOf(test string) string {
	words := camelCaseWord.FindAllString(strings.TrimPrefix(test, "Test"), -1)
	for i, word := range words {
		upper := strings.ToUpper(word)
		if slices.Contains(redisCommands, upper) {
			words[i] = upper
		} else if i > 0 && word != upper {
			words[i] = strings.ToLower(word)
		}
	}
	return strings.Join(words, " ")
}
