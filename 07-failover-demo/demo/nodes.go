package main

import (
	"github.com/alicebob/miniredis/v2"

	"example.com/redislock/internal/harness/redistest"
)

// node is a Redis server whose data survives a restart.
type node interface {
	Addr() string
	Crash()
	Restart()
}

func startNode(scope *redistest.Scope, embedded bool) node {
	if embedded {
		server := miniredis.RunT(scope)
		server.ClockTTL(true) // expire keys in real time
		return embeddedNode{Miniredis: server, scope: scope}
	}
	return redistest.Start(scope, "--appendonly", "yes", "--appendfsync", "always")
}

// embeddedNode is a miniredis in this process, for machines without redis-server.
type embeddedNode struct {
	*miniredis.Miniredis
	scope *redistest.Scope
}

func (n embeddedNode) Crash() { n.Close() }

func (n embeddedNode) Restart() {
	if err := n.Miniredis.Restart(); err != nil {
		n.scope.Fatal(err)
	}
}
