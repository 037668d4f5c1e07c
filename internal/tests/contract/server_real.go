package contract

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/resp"
)

// realServer implements server with a redis-server process and one proxy for each client.
type realServer struct {
	*redistest.Server
	t     *testing.T
	admin *redis.Client // bypasses the proxies
	links []*realLink
}

// realServer returns the server of a case that runs only on realRedis.
func (t *fixture) realServer() *realServer { return t.server.(*realServer) }

// resetServer makes the process healthy and empty, whatever the previous case did to it.
func resetServer(t *testing.T, process *redistest.Server) *realServer {
	select {
	case <-process.Exited():
		process.Restart()
	default:
		process.Resume()
	}
	s := &realServer{Server: process, t: t, admin: process.Client(t)}
	s.RestoreMemory()
	require.NoError(t, s.admin.FlushAll(ctx).Err())
	require.NoError(t, s.admin.ScriptFlush(ctx).Err())
	return s
}

func (s *realServer) Connect(_ string, opts ...redisOption) link {
	proxy := redistest.NewProxy(s.t, s.Addr())
	opts = append([]redisOption{fastRetries}, opts...)
	link := &realLink{Proxy: proxy, t: s.t, rdb: proxy.Client(s.t, opts...)}
	link.rdb.AddHook(inFlightHook(&link.inFlight))
	s.links = append(s.links, link)
	return link
}

func (s *realServer) Value(key string) string { return s.admin.Get(ctx, key).Val() }

func (s *realServer) TTL(key string) time.Duration {
	const missingKey = -2
	remaining := s.admin.PTTL(ctx, key).Val()
	if remaining == missingKey {
		return 0
	}
	return remaining
}

func (s *realServer) Set(key, value string, ttl time.Duration) { s.admin.Set(ctx, key, value, ttl) }

func (s *realServer) Delete(key string)    { s.admin.Del(ctx, key) }
func (s *realServer) ExhaustMemory()       { s.admin.ConfigSet(ctx, "maxmemory", "1") }
func (s *realServer) RestoreMemory()       { s.admin.ConfigSet(ctx, "maxmemory", "0") }
func (s *realServer) Slack() time.Duration { return 5 * time.Second }

func (s *realServer) Restart() {
	for _, link := range s.links {
		link.awaitIdle()
	}
	s.Server.Restart()
}

func (s *realServer) RestartEmpty() {
	s.Restart()
	s.admin.FlushAll(ctx)
}

func (s *realServer) FailCommands(reply string) {
	for _, link := range s.links {
		link.FailCommands(reply)
	}
}

func (s *realServer) Recover() {
	for _, link := range s.links {
		link.awaitIdle()
		link.Recover()
	}
}

type realLink struct {
	*redistest.Proxy
	t        *testing.T
	rdb      *redis.Client
	inFlight atomic.Int32
}

func (l *realLink) Redis() redis.UniversalClient            { return l.rdb }
func (l *realLink) DeliverLate(m resp.Match) delayedCommand { return l.Proxy.DeliverLate(m) }

func (l *realLink) Heal() {
	l.awaitIdle()
	l.Proxy.Heal()
}

// awaitIdle lets the commands in flight fail before a fault ends. A call that times out abandons
// its last command, which could otherwise reach Redis and change the result of the next call.
func (l *realLink) awaitIdle() {
	idle := func() bool { return l.inFlight.Load() == 0 }
	assert.True(l.t, eventually(idle), "a command is still in flight")
}
