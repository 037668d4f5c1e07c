package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"strings"
	"time"

	"example.com/redislock/internal/harness/locks"
)

// options selects what the demo runs and how it reports.
type options struct {
	acts        []act
	waitAct     bool
	queueAct    bool
	locks       []lock
	workerCount int
	outage      time.Duration // how long act 3 keeps its servers down
	embedded    bool          // use miniredis instead of redis-server
	json        bool
	keepFiles   bool
	recordFile  string
	metricsAddr string
}

// parseFlags reads the command line. Its errors never quote an argument, in case the user has
// passed a Redis URL with a password.
func parseFlags(args []string, help io.Writer) (options, error) {
	opts := options{workerCount: 10, outage: 1500 * time.Millisecond}
	flags := flag.NewFlagSet("demo", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	lockNames := flags.String("lock", "", "locks to run, such as 03,06 (default all)")
	actNames := flags.String("act", "", "acts to run, such as 2,4,wait,queue (default all)")
	quick := flags.Bool("quick", false, "use four workers and a shorter outage")
	flags.BoolVar(&opts.json, "json", false, "print the results as JSON")
	flags.BoolVar(&opts.keepFiles, "keep", false, "keep the servers' files and print their paths")
	flags.StringVar(&opts.metricsAddr, "metrics", "",
		"serve Prometheus metrics at this `address`, such as :9101")
	flags.StringVar(&opts.recordFile, "record", "",
		"write a summary between the demo markers of this Markdown `file`,\nand the output to "+
			transcriptFile+" beside it")

	switch err := flags.Parse(args); {
	case errors.Is(err, flag.ErrHelp):
		flags.SetOutput(help)
		flags.PrintDefaults()
		return options{}, err
	case err != nil:
		return options{}, errors.New("unknown flag or invalid value; see -help")
	case flags.NArg() > 0:
		return options{}, errors.New("unexpected argument; see -help")
	}

	if *quick {
		opts.workerCount = 4
		opts.outage = 500 * time.Millisecond
	}
	if err := opts.selectLocks(*lockNames); err != nil {
		return options{}, err
	}
	if err := opts.selectActs(*actNames); err != nil {
		return options{}, err
	}
	return opts, nil
}

func (o *options) selectLocks(names string) error {
	all := locks.All
	if names == "" {
		o.locks = all
		return nil
	}
	for name := range strings.SplitSeq(names, ",") {
		l, ok := findLock(name)
		if !ok {
			return fmt.Errorf("-lock: unknown lock; choose from %s to %s",
				all[0].Number(), all[len(all)-1].Number())
		}
		o.locks = append(o.locks, l)
	}
	return nil
}

func (o *options) selectActs(names string) error {
	if names == "" {
		o.acts = acts
		o.waitAct = true
		o.queueAct = true
		return nil
	}
	for name := range strings.SplitSeq(names, ",") {
		switch a, ok := findAct(name); {
		case ok:
			o.acts = append(o.acts, a)
		case name == "wait":
			o.waitAct = true
		case name == "queue":
			o.queueAct = true
		default:
			return fmt.Errorf("-act: unknown act; choose from 1 to %d, wait and queue", len(acts))
		}
	}
	return nil
}
