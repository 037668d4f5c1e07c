// Command benchmarks compares the locks of chapters 03 to 07 with redsync, bsm/redislock and
// rueidislock on real Redis servers.
//
// A full run prints one table per benchmark and updates README.md, which explains the method.
// A run with -only, -quick or -cpuprofile prints its tables and leaves the pages alone. The pages
// are found relative to the working directory, which must be docs/benchmarks.
//
// Each benchmark is a function that returns a table, and is listed in benchmarks. The files
// lock*.go put all implementations behind one type.
package main

import (
	"flag"
	"fmt"
	"os"
	"runtime/pprof"
	"slices"
	"strings"

	"example.com/redislock/internal/harness/redistest"
)

type benchmark struct {
	name string // also the name of its block in README.md
	run  func(redistest.T, workload) *table
}

var benchmarks = []benchmark{
	{"latency", latency},
	{"uncontended", uncontended},
	{"throughput", throughput},
	{"contended", contended},
	{"handover", handover},
	{"fivenodes", fiveNodes},
	{"held", heldLeases},
	{"faults", faults},
}

// results maps a benchmark's name to its table.
type results map[string]*table

func main() {
	only := flag.String("only", "", "run only these comma-separated benchmarks: "+benchmarkNames())
	quick := flag.Bool("quick", false, "use a tiny workload, to check that the benchmarks run")
	profile := flag.String("cpuprofile", "", "write a CPU profile to this `file`")
	flag.Parse()
	if flag.NArg() > 0 {
		fmt.Fprintf(os.Stderr, "unexpected argument %q; use -only to select\n", flag.Arg(0))
		os.Exit(2)
	}
	if err := run(*only, *quick, *profile); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(only string, quick bool, profile string) error {
	selected, err := selectBenchmarks(only)
	if err != nil {
		return err
	}
	machine, err := machineTable()
	if err != nil {
		return err
	}
	fmt.Print(machine)

	if profile != "" {
		file, err := os.Create(profile)
		if err != nil {
			return err
		}
		defer file.Close()
		if err := pprof.StartCPUProfile(file); err != nil {
			return err
		}
		defer pprof.StopCPUProfile()
	}

	w := fullWorkload
	if quick {
		w = quickWorkload
	}
	tables, err := runBenchmarks(selected, w)
	if err != nil {
		return err
	}
	if only != "" {
		return nil
	}
	headline := headlineTable(tables)
	fmt.Printf("\nheadline\n\n%s", headline)
	if quick || profile != "" {
		return nil
	}

	tables["machine"] = machine
	tables["headline"] = headline
	return updatePages(tables, "README.md", "../../README.md")
}

func runBenchmarks(selected []benchmark, w workload) (results, error) {
	tables := results{}
	for _, b := range selected {
		fmt.Printf("\n%s\n\n", b.name)
		const keepFiles = false
		err := redistest.WithScope(keepFiles, func(t *redistest.Scope) error {
			tables[b.name] = b.run(t, w)
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("%s: %w", b.name, err)
		}
		fmt.Print(tables[b.name])
	}
	return tables, nil
}

// selectBenchmarks resolves a comma-separated list of names. The empty list selects all.
func selectBenchmarks(list string) ([]benchmark, error) {
	if list == "" {
		return benchmarks, nil
	}
	var selected []benchmark
	for name := range strings.SplitSeq(list, ",") {
		i := slices.IndexFunc(benchmarks, func(b benchmark) bool { return b.name == name })
		if i < 0 {
			return nil, fmt.Errorf("unknown benchmark %q; choose from %s", name, benchmarkNames())
		}
		selected = append(selected, benchmarks[i])
	}
	return selected, nil
}

func benchmarkNames() string {
	var names []string
	for _, b := range benchmarks {
		names = append(names, b.name)
	}
	return strings.Join(names, ", ")
}
