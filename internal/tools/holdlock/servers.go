package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/redistest"
)

// maxLifetime stops the servers even if a forgotten client stays connected.
const maxLifetime = 2 * time.Hour

// serverInfo is what the server process prints once its servers are ready.
type serverInfo struct {
	Kind  string
	PID   int
	Addrs []string
}

// startServers runs serve in a copy of this program. The copy is detached from the terminal, so
// that suspending or killing the holder does not affect it.
func startServers(n int, idle time.Duration) (serverInfo, error) {
	self, err := os.Executable()
	if err != nil {
		return serverInfo{}, err
	}
	var stderr bytes.Buffer
	cmd := exec.Command(self, "-serve", strconv.Itoa(n), "-idle", idle.String())
	cmd.SysProcAttr = detached()
	cmd.Stderr = &stderr
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return serverInfo{}, err
	}
	if err := cmd.Start(); err != nil {
		return serverInfo{}, err
	}
	var info serverInfo
	if err := json.NewDecoder(stdout).Decode(&info); err != nil {
		err = errors.Join(err, cmd.Wait())
		return serverInfo{}, fmt.Errorf("%w: %s", err, &stderr)
	}
	return info, nil
}

// serve runs n servers on loopback until none has had a client for the idle time.
func serve(ctx context.Context, n int, idle time.Duration, out io.Writer) error {
	return redistest.WithScope(false, func(scope *redistest.Scope) error {
		info := serverInfo{Kind: "embedded Redis", PID: os.Getpid()}
		start := startEmbedded
		if path, ok := redistest.Available(); ok {
			info.Kind = filepath.Base(path)
			start = startInstalled
		}
		var nodes []*redis.Client
		for range n {
			addr := start(scope)
			rdb := redis.NewClient(&redis.Options{Addr: addr, PoolSize: 1, MaxRetries: -1})
			defer rdb.Close()
			nodes = append(nodes, rdb)
			info.Addrs = append(info.Addrs, addr)
		}
		if err := json.NewEncoder(out).Encode(info); err != nil {
			return err
		}
		waitUntilIdle(ctx, idle, func() bool { return slices.ContainsFunc(nodes, hasOtherClients) })
		return nil
	})
}

func startInstalled(t redistest.T) (addr string) {
	return redistest.Start(t).Addr()
}

func startEmbedded(t redistest.T) (addr string) {
	server := miniredis.RunT(t)
	server.ClockTTL(true) // By default, miniredis never expires keys on its own.
	return server.Addr()
}

// hasOtherClients reports whether the server has a connection besides rdb's. A suspended holder
// counts, because the kernel keeps its connections open; a killed one does not.
func hasOtherClients(rdb *redis.Client) bool {
	info := rdb.InfoMap(context.Background(), "clients")
	n, err := strconv.Atoi(info.Item("Clients", "connected_clients"))
	return err == nil && n > 1
}

// waitUntilIdle returns when inUse has been false for the idle time, when maxLifetime has passed,
// or when ctx is cancelled.
func waitUntilIdle(ctx context.Context, idle time.Duration, inUse func() bool) {
	ctx, cancel := context.WithTimeout(ctx, maxLifetime)
	defer cancel()
	lastUsed := time.Now()
	for time.Since(lastUsed) < idle {
		select {
		case <-ctx.Done():
			return
		case <-time.After(idle / 6):
		}
		if inUse() {
			lastUsed = time.Now()
		}
	}
}
