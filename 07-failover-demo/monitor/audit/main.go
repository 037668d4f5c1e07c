// Command audit scans Redis for lock keys and reports problems with them.
//
//	go run ./07-failover-demo/monitor/audit -addr redis-1:6379
//	go run ./07-failover-demo/monitor/audit -addr rediss://auditor@redis-2:6379/0 -max-ttl 1m
//	go run ./07-failover-demo/monitor/audit -cluster -addr redis-1:6379,redis-2:6379
//
// The password comes from the URL, -password-file or REDIS_PASSWORD, in that order of precedence.
// It never appears in the output.
//
// The exit status is 0 if there are no problems, 1 if there are, and 2 if the audit failed, or
// was incomplete and found none.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"

	"github.com/redis/go-redis/v9/logging"

	"example.com/redislock/07-failover-demo/monitor"
)

// Exit statuses. With several targets, the highest wins.
const (
	exitOK       = 0
	exitProblems = 1
	exitFailed   = 2
)

func main() {
	logging.Disable() // go-redis would duplicate our error messages
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	status := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(status)
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	cfg, err := parseFlags(args, stderr)
	if errors.Is(err, flag.ErrHelp) {
		return exitOK
	}
	if err != nil {
		fmt.Fprintln(stderr, "audit:", err)
		return exitFailed
	}
	status := exitOK
	for _, t := range newTargets(cfg) {
		status = max(status, auditTarget(ctx, t, cfg, stdout, stderr))
		_ = t.rdb.Close()
	}
	return status
}

// auditTarget prints one target's report or error, and returns its exit status.
func auditTarget(ctx context.Context, t target, cfg config, stdout, stderr io.Writer) int {
	auditCtx, cancel := context.WithTimeout(ctx, cfg.timeout)
	defer cancel()
	report, err := monitor.Audit(auditCtx, t.rdb, cfg.limits)
	if err != nil {
		fmt.Fprintf(stderr, "%s: %s\n", t.name, t.redact(err))
		if hint := hintFor(ctx, t, err); hint != "" {
			fmt.Fprintf(stderr, "  %s\n", hint)
		}
		return exitFailed
	}
	printReport(stdout, t.name, report, cfg.limits)
	switch {
	case report.Problems() > 0:
		return exitProblems
	case !report.Complete:
		return exitFailed
	default:
		return exitOK
	}
}
