package redistest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	// waitTimeout bounds every wait in this package. It is only reached when something is broken.
	waitTimeout = 30 * time.Second

	// Polling starts at pollInterval and slows down to maxPollInterval.
	pollInterval    = 5 * time.Millisecond
	maxPollInterval = 50 * time.Millisecond
)

// Server is a redis-server that belongs to one test. Only Addr is safe for concurrent use.
//
// While the server hangs, the kernel still accepts connections and data for it. The server
// executes those commands after Resume.
type Server struct {
	*Process // replaced by Restart

	t            T
	path         string
	dir          string
	port         int
	config       Config
	sentinelFile string // the configuration file, if the server is a Sentinel
}

// Start runs a server without persistence on a free loopback port, and waits until it is ready.
//
// The args override the defaults, as in Start(t, "--appendonly", "yes"). They must not set port,
// bind, dir or a password.
//
// Without Redis, and on Windows, the test is skipped, or fails if REDISLOCK_REQUIRE_REDIS=1.
func Start(t T, args ...string) *Server {
	t.Helper()
	return Config{Args: args}.Start(t)
}

// Start is like the function [Start].
func (c Config) Start(t T) *Server {
	t.Helper()
	s := c.newServer(t)
	s.startOnFreePort()
	return s
}

func (c Config) newServer(t T) *Server {
	t.Helper()
	// Cleanups run in reverse order, so the directory is removed after the process has exited.
	return &Server{t: t, path: serverProgram(t), dir: t.TempDir(), config: c}
}

func (s *Server) startOnFreePort() {
	s.t.Helper()
	err := onFreePort(func(port int) error {
		s.port = port
		return s.start()
	})
	if err != nil {
		s.t.Fatalf("redistest: start %s: %v", s.path, err)
	}
}

// Addr returns the server's host and port, which a Restart does not change.
func (s *Server) Addr() string { return loopback(s.port) }

// Client returns a new client with default options. It is closed when the test ends.
func (s *Server) Client(t T) *redis.Client {
	return NewClient(t, &redis.Options{Addr: s.Addr(), TLSConfig: s.config.TLSConfig()})
}

// NewClient returns a client that is closed when the test ends.
func NewClient(t T, opts *redis.Options) *redis.Client {
	c := redis.NewClient(opts)
	t.Cleanup(func() { _ = c.Close() }) // the test may have closed it already
	return c
}

// NewClusterClient is like [NewClient], for a cluster.
func NewClusterClient(t T, opts *redis.ClusterOptions) *redis.ClusterClient {
	c := redis.NewClusterClient(opts)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// Restart kills the server if it is running, and starts it with the same port, directory and
// args. It comes back empty unless the args include "--appendonly", "yes".
func (s *Server) Restart() {
	s.t.Helper()
	s.Crash()
	deadline := time.Now().Add(waitTimeout)
	err := s.start()
	for errors.Is(err, errPortInUse) && time.Now().Before(deadline) {
		time.Sleep(maxPollInterval)
		err = s.start()
	}
	if err != nil {
		s.t.Fatalf("redistest: restart %s: %v", s.path, err)
	}
}

// RestartWith is like Restart, but adds args, as if the configuration file had been edited.
func (s *Server) RestartWith(args ...string) {
	s.t.Helper()
	s.config = s.config.with(args...)
	s.Restart()
}

func (s *Server) start() error {
	args, err := s.portArgs()
	if err != nil {
		return err
	}
	args = append(args, "--bind", "127.0.0.1", "--dir", s.dir)
	if s.sentinelFile != "" {
		return s.run(slices.Concat([]string{s.sentinelFile, "--sentinel"}, args), "+monitor master")
	}
	args = append(args,
		"--save", "", "--appendonly", "no",
		"--repl-diskless-sync-delay", "0", // or a new replica would wait five seconds
	)
	busArgs, err := s.clusterBusArgs()
	if err != nil {
		return err
	}
	return s.run(slices.Concat(args, busArgs, s.config.Args), "Ready to accept connections")
}

// clusterBusArgs lets a cluster node start without TLS, which Redis refuses by default since 8.12.
// That is safe, because the node listens only on loopback. Redis 7 and Valkey reject the option,
// and Valkey is often installed as redis-server.
func (s *Server) clusterBusArgs() ([]string, error) {
	if !slices.Contains(s.config.Args, "--cluster-enabled") {
		return nil, nil
	}
	product, number, err := readVersion(s.path)
	if err != nil {
		return nil, fmt.Errorf("read the server's version: %w", err)
	}
	if product != "Redis server" || isOlder(number, "8.11") { // 8.12-rc1 prints 8.11.240
		return nil, nil
	}
	return []string{"--cluster-bus-port-protected-mode", "no"}, nil
}

// run launches the process and waits until it has printed readyText.
func (s *Server) run(args []string, readyText string) error {
	p, err := launch(s.t, s.path, s.dir, args)
	if err != nil {
		return err
	}
	s.Process = p
	return p.awaitOutput(readyText)
}

// do sends one administrative command and fails the test on an error.
func (s *Server) do(args ...any) *redis.Cmd {
	s.t.Helper()
	c := redis.NewClient(&redis.Options{
		Addr: s.Addr(), TLSConfig: s.config.TLSConfig(), ReadTimeout: waitTimeout,
	})
	defer c.Close()
	cmd := c.Do(context.Background(), args...)
	if err := cmd.Err(); err != nil {
		s.t.Fatalf("redistest: %v: %v", args, err)
	}
	return cmd
}

// awaitReply repeats a command until its reply contains want. It ignores errors, because a server
// that changes its role may close connections.
func (s *Server) awaitReply(want string, args ...any) {
	s.t.Helper()
	c := s.Client(s.t)
	defer c.Close()
	s.await("the server reports "+want, func() (bool, error) {
		reply, _ := c.Do(context.Background(), args...).Text()
		return strings.Contains(reply, want), nil
	})
}

// Info returns one field of INFO, such as "role", or "" if the server does not report it.
func Info(c redis.Cmdable, field string) string {
	_, rest, _ := strings.Cut(c.Info(context.Background(), "all").Val(), "\n"+field+":")
	value, _, _ := strings.Cut(rest, "\r")
	return value
}

// CallCount returns how often the server has executed a command, whose name is in lower case.
func CallCount(rdb *redis.Client, command string) (calls int) {
	_, _ = fmt.Sscanf(Info(rdb, "cmdstat_"+command), "calls=%d", &calls) // absent if 0
	return calls
}
