// Holdlock acquires a lock with a chapter's lock.go, or with the fair lock, holds it until
// interrupted, and logs what happens to it. Run it in two terminals to watch two clients contend:
//
//	make run CH=04
//
// Without -addrs it starts throwaway Redis servers and prints the command for the second terminal.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"example.com/redislock/internal/harness/locks"
)

const defaultTTL = 10 * time.Second

type config struct {
	chapter string // "04" or "fair"
	addrs   string // comma-separated; empty to start throwaway servers
	ttl     time.Duration
	idle    time.Duration // how long throwaway servers outlive their last client
}

func main() {
	var cfg config
	flag.StringVar(&cfg.chapter, "chapter", "", "the lock to hold: a number such as 04, or fair")
	flag.StringVar(&cfg.addrs, "addrs", "", "comma-separated host:port of existing Redis servers")
	// Not flag.Duration, whose error lists these flags to a user who typed TTL=30.
	ttl := flag.String("ttl", defaultTTL.String(), "the lock's TTL, a `duration` such as 30s")
	flag.DurationVar(&cfg.idle, "idle", time.Minute, "stop unused throwaway servers after this")
	servers := flag.Int("serve", 0, "run this many throwaway servers instead of holding a lock")
	flag.Parse()
	var err error
	cfg.ttl, err = time.ParseDuration(*ttl)
	if err != nil {
		const hint = "use a number and a unit, such as TTL=30s or TTL=2m"
		fmt.Fprintf(os.Stderr, "TTL=%s is not a duration: %s\n", *ttl, hint)
		os.Exit(1)
	}
	logging.Disable() // go-redis would log every failed dial to a stopped node.

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	if *servers > 0 {
		err = serve(ctx, *servers, cfg.idle, os.Stdout)
	} else {
		err = run(ctx, cfg, os.Stdout)
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// run holds the lock until ctx is cancelled or the lock is lost.
func run(ctx context.Context, cfg config, out io.Writer) error {
	chapter, err := findChapter(cfg.chapter)
	if err != nil {
		return err
	}
	if cfg.ttl < time.Second {
		return fmt.Errorf("TTL is %v; it must be at least 1s", cfg.ttl)
	}
	if cfg.addrs == "" {
		servers, err := startServers(chapter.Nodes, cfg.idle)
		if err != nil {
			return fmt.Errorf("start a throwaway Redis: %w", err)
		}
		cfg.addrs = strings.Join(servers.Addrs, ",")
		printInstructions(out, cfg, servers)
	}
	addrs, err := parseAddrs(cfg.addrs, chapter)
	if err != nil {
		return err
	}

	var nodes []redis.UniversalClient
	for _, addr := range addrs {
		rdb := redis.NewClient(&redis.Options{Addr: addr})
		defer rdb.Close()
		nodes = append(nodes, rdb)
	}
	h, err := newHolder(chapter, nodes, cfg.ttl, log.New(out, "", log.Ltime))
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "%s, pid %d. Ctrl-C releases the lock; Ctrl-Z pauses, fg resumes.\n",
		chapter.Name(), os.Getpid())
	return h.run(ctx)
}

func findChapter(name string) (locks.Chapter, error) {
	if name == "fair" {
		return locks.Fair, nil
	}
	chapter, ok := locks.ByNumber(name)
	if !ok || chapter.Nodes == 0 {
		last := locks.All[len(locks.All)-1].Number()
		return locks.Chapter{}, fmt.Errorf("no chapter %q: use CH=01 to CH=%s, or CH=fair", name, last)
	}
	return chapter.Small(), nil
}

func parseAddrs(list string, chapter locks.Chapter) ([]string, error) {
	addrs := strings.Split(list, ",")
	for _, addr := range addrs {
		if _, _, err := net.SplitHostPort(addr); err != nil || strings.ContainsAny(addr, "@/ ") {
			// The value is not quoted, because a URL may contain a password.
			return nil, errors.New("ADDRS must be a comma-separated list of host:port")
		}
	}
	if chapter.Nodes == 1 && len(addrs) > 1 {
		return nil, fmt.Errorf("%s uses one server, but ADDRS lists %d", chapter.Dir, len(addrs))
	}
	for i, addr := range addrs {
		if slices.Contains(addrs[:i], addr) {
			return nil, fmt.Errorf("ADDRS lists %s twice, but each node has only one vote", addr)
		}
	}
	return addrs, nil
}

func printInstructions(out io.Writer, cfg config, servers serverInfo) {
	command := fmt.Sprintf("make run CH=%s ADDRS=%s", cfg.chapter, cfg.addrs)
	if cfg.ttl != defaultTTL {
		command += " TTL=" + cfg.ttl.String()
	}
	fmt.Fprintf(out, "Started a throwaway %s (pid %d).\n", servers.Kind, servers.PID)
	fmt.Fprintf(out, "It stops %gs after its last client disconnects, or after %g hours.\n\n",
		cfg.idle.Seconds(), maxLifetime.Hours())
	fmt.Fprintf(out, "Contend from a second terminal:\n    %s\n", command)
	fmt.Fprintln(out, "Watch the key from a third:")
	for _, addr := range servers.Addrs {
		_, port, _ := strings.Cut(addr, ":")
		fmt.Fprintf(out, "    redis-cli -p %s -r 60 -i 1 PTTL lock:%s\n", port, lockName)
	}
	fmt.Fprintln(out)
}
