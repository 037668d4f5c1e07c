package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/07-failover-demo/monitor"
)

const defaultAddr = "127.0.0.1:6379"

type config struct {
	nodes   []*redis.Options
	cluster bool
	timeout time.Duration
	limits  monitor.Limits
}

// parseFlags reads the command line. Its errors never quote an argument, because any of them could
// be a misplaced password.
func parseFlags(args []string, help io.Writer) (config, error) {
	var cfg config
	var addrs []string
	flags := flag.NewFlagSet("audit", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.Func("addr", "`host:port` or URL; repeat or use commas (default "+defaultAddr+")",
		func(list string) error {
			addrs = append(addrs, splitAddresses(list)...)
			return nil
		})
	passwordFile := flags.String("password-file", "",
		"read the password from this `file` instead of $REDIS_PASSWORD")
	flags.BoolVar(&cfg.cluster, "cluster", false, "the addresses are nodes of one Redis Cluster")
	flags.DurationVar(&cfg.timeout, "timeout", time.Minute, "timeout per server or cluster")
	prefix := flags.String("prefix", "lock:", "the locks' WithKeyPrefix; may be empty")
	flags.StringVar(&cfg.limits.Pattern, "pattern", "", "glob of the lock keys, instead of -prefix")
	flags.DurationVar(&cfg.limits.MaxTTL, "max-ttl", time.Hour, "report locks with a longer TTL")
	flags.IntVar(&cfg.limits.Most, "most", 100_000, "stop after this many locks")
	flags.IntVar(&cfg.limits.Show, "show", 10, "keys to list per category, or -1 for none")

	switch err := flags.Parse(args); {
	case errors.Is(err, flag.ErrHelp):
		flags.SetOutput(help)
		flags.PrintDefaults()
		return config{}, err
	case err != nil:
		return config{}, redactFlagError(flags, err)
	case flags.NArg() > 0:
		return config{}, errors.New("unexpected argument; pass addresses with -addr")
	case isSet(flags, "prefix") && isSet(flags, "pattern"):
		return config{}, errors.New("-prefix and -pattern cannot be combined")
	}

	if cfg.limits.Pattern == "" {
		cfg.limits.Pattern = monitor.KeyPattern(*prefix)
	}
	if len(addrs) == 0 {
		addrs = []string{defaultAddr}
	}
	password, err := readPassword(*passwordFile)
	if err != nil {
		return config{}, err
	}
	cfg.nodes, err = parseAddresses(addrs, password)
	return cfg, err
}

func isSet(flags *flag.FlagSet, name string) bool {
	found := false
	flags.Visit(func(f *flag.Flag) {
		if f.Name == name {
			found = true
		}
	})
	return found
}

// flagInError finds the flag's name at the end of an error from package flag.
var flagInError = regexp.MustCompile(` -([a-z-]+)(: [a-z ]+)?$`)

// redactFlagError keeps only the flag's name, and only if it is one of ours.
func redactFlagError(flags *flag.FlagSet, err error) error {
	match := flagInError.FindStringSubmatch(err.Error())
	if match != nil && flags.Lookup(match[1]) != nil {
		return fmt.Errorf("invalid value for -%s; see -help", match[1])
	}
	return errors.New("unknown flag; see -help")
}

// readPassword uses a file or the environment, neither of which shows in the process list.
func readPassword(file string) (string, error) {
	if file == "" {
		return os.Getenv("REDIS_PASSWORD"), nil
	}
	content, err := os.ReadFile(file) // #nosec G304 -- the operator names the file
	var pathErr *os.PathError
	if errors.As(err, &pathErr) {
		err = pathErr.Err // drop the path, which could be the password itself
	}
	if err != nil {
		return "", fmt.Errorf("-password-file: %w", err)
	}
	password := strings.TrimRight(string(content), "\r\n")
	if password == "" {
		return "", errors.New("-password-file: the file is empty")
	}
	return password, nil
}
