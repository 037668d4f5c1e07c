package main

import (
	"context"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/redistest"
)

// server is a Redis process with a separate connection for inspecting it.
type server struct {
	*redistest.Server
	admin *redis.Client
}

// servers is a set of independent Redis nodes.
type servers []server

func startServers(t redistest.T, n int) servers {
	nodes := make(servers, n)
	for i := range nodes {
		s := redistest.Start(t)
		nodes[i] = server{Server: s, admin: s.Client(t)}
	}
	return nodes
}

// connect returns one connection pool per server.
func (s servers) connect(t redistest.T, net network) []redis.UniversalClient {
	var pools []redis.UniversalClient
	for _, node := range s {
		pools = append(pools, net.connect(t, node.Addr()))
	}
	return pools
}

// requests returns how many of l's commands the servers have executed since they started.
func (s servers) requests(t redistest.T, l implementation) float64 {
	var total float64
	for _, command := range l.countedCommands {
		total += s.sumInfo(t, "commandstats", "cmdstat_"+command+":calls=")
	}
	return total
}

func (s servers) bytesReceived(t redistest.T) float64 {
	return s.sumInfo(t, "stats", "total_net_input_bytes:")
}

// sumInfo adds up the number that follows prefix in a section of each server's INFO.
func (s servers) sumInfo(t redistest.T, section, prefix string) float64 {
	field := regexp.MustCompile(prefix + `(\d+)`)
	var total float64
	for _, node := range s {
		info, err := node.admin.Info(context.Background(), section).Result()
		must(t, err)
		if match := field.FindStringSubmatch(info); match != nil {
			n, err := strconv.ParseFloat(match[1], 64)
			must(t, err)
			total += n
		}
	}
	return total
}

// lockKeys lists the keys on all servers, except chapter 07's permanent fencing counters.
// It may be called from any goroutine.
func (s servers) lockKeys(t redistest.T) []string {
	var all []string
	for _, node := range s {
		keys, err := node.admin.Keys(context.Background(), "*").Result()
		if err != nil {
			t.Errorf("list keys: %v", err)
		}
		all = append(all, keys...)
	}
	return slices.DeleteFunc(all, func(key string) bool { return strings.HasPrefix(key, "fence:") })
}

// leftoverKeys counts the lock keys that remain after a grace period for releases in flight.
func (s servers) leftoverKeys(t redistest.T, grace time.Duration) int {
	deadline := time.Now().Add(grace)
	for {
		n := len(s.lockKeys(t))
		if n == 0 || time.Now().After(deadline) {
			return n
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func (s servers) flush(t redistest.T) {
	for _, node := range s {
		must(t, node.admin.FlushAll(context.Background()).Err())
	}
}

func (s servers) hang() {
	for _, node := range s {
		node.Hang()
	}
}

func (s servers) resume() {
	for _, node := range s {
		node.Resume()
	}
}

// must ends the benchmark or test on an error.
func must(t redistest.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
