package coretest

import (
	"context"
	"io"
	"sync/atomic"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
)

// StartRedis starts a server and a client that last until the end of the test.
func StartRedis(t *testing.T) (*miniredis.Miniredis, *redis.Client) {
	server := miniredis.RunT(t)
	return server, Connect(t, server)
}

// Connect returns another client of a server.
func Connect(t *testing.T, server *miniredis.Miniredis) *redis.Client {
	client := redis.NewClient(&redis.Options{Addr: server.Addr()})
	t.Cleanup(func() { _ = client.Close() })
	return client
}

// Intercept runs fn in place of the client's next command of the given name. fn calls send to
// execute the command. The test fails if the command never comes, because a fault that was not
// injected proves nothing.
func Intercept(t *testing.T, client *redis.Client, command string, fn func(func() error) error) {
	var fired atomic.Bool
	t.Cleanup(func() { assert.True(t, fired.Load(), "the client never sent %s", command) })
	client.AddHook(Hook(func(cmd redis.Cmder, send func() error) error {
		if cmd.Name() == command && fired.CompareAndSwap(false, true) {
			return fn(send)
		}
		return send()
	}))
}

// LoseReply lets Redis execute a command and then reports a broken connection.
func LoseReply(send func() error) error {
	if err := send(); err != nil {
		return err
	}
	return io.EOF
}

// Hook is a redis.Hook that wraps each command.
type Hook func(cmd redis.Cmder, send func() error) error

func (h Hook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		return h(cmd, func() error { return next(ctx, cmd) })
	}
}

func (Hook) DialHook(next redis.DialHook) redis.DialHook { return next }

func (Hook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}
