package main

import (
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"example.com/redislock/internal/harness/redistest"
)

var reportedModules = []string{
	"github.com/bsm/redislock",
	"github.com/go-redsync/redsync/v4",
	"github.com/redis/go-redis/v9",
	"github.com/redis/rueidis",
}

// machineTable records the hardware and the versions that the results depend on.
func machineTable() (*table, error) {
	if _, ok := redistest.Available(); !ok {
		return nil, errors.New(
			"redis-server not found: apt-get install redis-server, or brew install redis")
	}
	version, err := redistest.Version()
	if err != nil {
		return nil, err
	}
	out := newTable(column{title: "environment"}, column{})
	out.addRow("date", time.Now().UTC().Format(time.DateOnly))
	out.addRow("machine",
		fmt.Sprintf("%d cores, %s/%s", runtime.NumCPU(), runtime.GOOS, runtime.GOARCH))
	out.addRow("Go", strings.TrimPrefix(runtime.Version(), "go"))
	out.addRow("server", version)
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, module := range info.Deps {
			if slices.Contains(reportedModules, module.Path) {
				out.addRow(module.Path, module.Version)
			}
		}
	}
	return out, nil
}
