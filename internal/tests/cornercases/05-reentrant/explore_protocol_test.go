package reentrant_test

import (
	"fmt"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// protocol is the commands of a reentrant lock, without a watchdog or retries, which keeps an
// exhaustive search small. Each acquisition has its own token.
type protocol struct {
	acquire func(o *owner, token string) (acquired bool, err error)
	release func(o *owner, token string)
}

// owner is a client that runs a protocol.
type owner struct {
	*sim.Client
	world *sim.World
	id    string
	depth int // how many acquisitions it believes it holds
}

// newOwner derives the ID from the name, so that a search is repeatable. Like the lock's own IDs
// and tokens, it has 32 hex digits.
func newOwner(w *sim.World, name string) *owner {
	id := fmt.Sprintf("%030x00", name)
	return &owner{Client: w.AddClient(name, w.Nodes()[0]), world: w, id: id}
}

// token returns the token of the owner's nth acquisition: its ID, with n as the last two digits.
func (o *owner) token(n int) string { return fmt.Sprintf("%s%02x", o.id[:30], n) }

func (o *owner) eval(script string, args ...any) (any, error) {
	return o.Redis().Eval(ctx, script, []string{redisKey}, args...).Result()
}

// setNX creates the key. It returns redis.Nil if the key exists.
func (o *owner) setNX(value string) error {
	return o.Redis().SetArgs(ctx, redisKey, value, redis.SetArgs{Mode: "NX", TTL: ttl}).Err()
}

// scripts holds the chapter's Lua scripts by name.
type scripts map[string]string

// captureScripts records the unexported scripts as the real lock sends them.
func captureScripts(t *testing.T) scripts {
	captured := scripts{}
	timeline.Run(t, func(w *sim.World) {
		f := newFixture(w)
		f.client.LoseRequest(func(args []string) bool {
			captured[resp.Name(args)] = args[1]
			return false // only record the command
		}, 1)
		lock := f.mustAcquire(ttl)
		require.NoError(f, lock.Extend(ctx, ttl))
		require.NoError(f, lock.Unlock(ctx))
	})
	return captured
}

func (s scripts) acquireAs(o *owner, token, ownerID string) (bool, error) {
	reply, err := o.eval(s["acquire"], token, ttl.Milliseconds(), ownerID)
	_, busy := reply.(int64) // the holder's remaining TTL
	return err == nil && !busy, err
}

func (s scripts) acquire(o *owner, token string) (bool, error) {
	return s.acquireAs(o, token, o.id)
}

func (s scripts) release(o *owner, token string) { _, _ = o.eval(s["release"], token) }

func (s scripts) extend(o *owner, token string) bool {
	reply, err := o.eval(s["extend"], token, ttl.Milliseconds())
	return err == nil && reply == int64(1)
}

// tokenList is the chapter's protocol.
func tokenList(s scripts) protocol { return protocol{acquire: s.acquire, release: s.release} }
