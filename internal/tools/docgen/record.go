package docgen

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/gotest"
	"example.com/redislock/internal/tools/repo"
)

// aroundDir has the only scenarios outside the chapters. They compare two ways to use one lock.
const aroundDir = "docs/around"

// recordsOf returns a scenario's results, one for each lock. The scenarios of a directory run at
// most once, when a block first needs one of them.
func (g *generator) recordsOf(test string) ([]sim.Record, error) {
	dir, runFlag := aroundDir, "-run=^Test"
	for _, ch := range g.repo.Chapters {
		if tests := ch.ScenarioTests(); slices.Contains(tests, test) {
			dir, runFlag = ch.Dir, gotest.RunFlag(tests...)
		}
	}
	if _, ran := g.records[dir]; !ran {
		records, err := record(g.repo, dir, runFlag)
		g.records[dir] = records
		if err != nil {
			return nil, err
		}
	}
	if g.records[dir] == nil {
		return nil, fmt.Errorf("the scenarios of %s produced no results", dir)
	}

	var records []sim.Record
	for _, r := range g.records[dir] {
		if r.Test == test {
			records = append(records, r)
		}
	}
	if records == nil {
		return nil, fmt.Errorf("unknown scenario %s", test)
	}
	return records, nil
}

// record runs scenario tests with REDISLOCK_RECORD set, which makes them save their results.
func record(r *repo.Repo, dir, runFlag string) ([]sim.Record, error) {
	tmp, err := os.MkdirTemp("", "redislock-records-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(tmp)

	env := append(os.Environ(), "REDISLOCK_RECORD="+tmp)
	result, err := gotest.Run(r, env, "-count=1", runFlag, "./"+dir)
	if err != nil {
		return nil, err
	}
	if !result.Passed {
		return nil, fmt.Errorf("the scenarios of %s fail:\n%s", dir, result.Output)
	}

	files, err := gosource.ReadTree(tmp, ".json")
	if err != nil {
		return nil, err
	}
	var records []sim.Record
	for _, name := range files.Names() {
		var rec sim.Record
		if err := json.Unmarshal([]byte(files[name]), &rec); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		records = append(records, rec)
	}
	return records, nil
}
