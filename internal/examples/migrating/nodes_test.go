package migrating

import (
	"context"
	"crypto/rand"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	production "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/story"
)

// These tests follow "Changing the nodes" in docs/migrating.md. They write a list of nodes as one
// letter for each, such as "ABC".

const renamed = "v2:" + order

var ctx = context.Background()

func TestChangingTheNodes(t *testing.T) {
	tests := []struct {
		from, to string
		missed   string // the nodes that the old lock's acquire does not reach
	}{
		{from: "A", to: "ABC"},
		{from: "ABC", to: "A", missed: "A"},
		{from: "ABC", to: "ABCDE", missed: "C"},
		{from: "ABCDE", to: "ABC", missed: "AB"},
		{from: "ABC", to: "ABD", missed: "B"},
	}
	for _, tt := range tests {
		t.Run(tt.from+" to "+tt.to, func(t *testing.T) {
			withEachKind(t, func(f fleet) {
				old := f.version(tt.from, tt.missed, order)
				sameKey := f.version(tt.to, "", order)
				assert.True(f, f.overlap(old, sameKey), "a single deployment")

				final := f.version(tt.to, "", renamed)
				transitional := nest(f.version(tt.from, "", order), f.version(tt.to, "", renamed))
				assert.False(f, f.overlap(old, transitional))
				assert.False(f, f.overlap(transitional, old))
				assert.False(f, f.overlap(transitional, final))
				assert.False(f, f.overlap(final, transitional))
			})
		})
	}
}

func TestTransitionalVersionBlocksItselfWithTheSameKey(t *testing.T) {
	withEachKind(t, func(f fleet) {
		assert.False(f, f.enters(nest(f.version("ABC", "", order), f.version("A", "", order))))
	})
}

// The holder has A and C when C dies. D replaces C, so a new client can win B and D.
func TestReplacingADeadNode(t *testing.T) {
	for wait, wantOverlap := range map[time.Duration]bool{time.Second: true, story.TTL: false} {
		t.Run("after "+wait.String(), func(t *testing.T) {
			withEachKind(t, func(f fleet) {
				updated := f.version("ABD", "", order)
				err := f.version("ABC", "B", order)(ctx, func(ctx context.Context) error {
					f.nodes['C'].Crash()
					time.Sleep(wait)
					assert.Equal(f, wantOverlap, ctx.Err() == nil, "the old holder is working")
					assert.True(f, f.enters(updated))
					return nil
				})
				require.Error(f, err, "the release has no quorum")

				old := f.version("ABC", "", order)
				assert.False(f, f.overlap(old, updated))
				assert.False(f, f.overlap(f.version("ABD", "A", order), old))
			})
		})
	}
}

func TestCarryOverToOverlappingNodes(t *testing.T) {
	// Only the nodes in counted have seen the last fence, and the next acquire misses them.
	tests := []struct{ from, to, counted string }{
		{from: "A", to: "ABC", counted: "A"},
		{from: "ABC", to: "ABCDE", counted: "AB"},
		{from: "ABC", to: "ABD", counted: "AC"},
		{from: "ABC", to: "A", counted: "BC"},
	}
	for _, tt := range tests {
		t.Run(tt.from+" to "+tt.to, func(t *testing.T) {
			sim.Run(t, func(w *sim.World) {
				f := newFleet(w)
				open := func(nodes, missed string) *production.Locker {
					locker, err := production.New(f.connect(nodes, missed))
					require.NoError(w, err)
					return locker
				}
				from, to, next := open(tt.from, ""), open(tt.to, ""), open(tt.to, tt.counted)
				for _, name := range tt.counted {
					f.nodes[name].Set(from.CounterKey(lockName), "41", 0)
				}
				require.EqualValues(w, 1, nextFence(w, next), "the fence goes back")

				require.NoError(w, carryOver(ctx, f.connect(tt.to, ""), from, to, lockName))
				require.NoError(w, from.WaitForReleases(ctx))
				assert.EqualValues(w, 43, nextFence(w, next))
			})
		})
	}
}

// fleet is a simulation with the nodes A to E.
type fleet struct {
	*sim.World
	nodes map[rune]*sim.Node
	small bool // whether its services use lock.go
}

func newFleet(w *sim.World) fleet {
	f := fleet{World: w, nodes: map[rune]*sim.Node{}}
	for _, name := range "ABCDE" {
		f.nodes[name] = w.AddNode(string(name))
	}
	return f
}

func withEachKind(t *testing.T, test func(fleet)) {
	for kind, small := range map[string]bool{"lock.go": true, "production": false} {
		t.Run(kind, func(t *testing.T) {
			sim.Run(t, func(w *sim.World) {
				f := newFleet(w)
				f.small = small
				test(f)
			})
		})
	}
}

// connect returns a new client for each of nodes. Those for the missed nodes are partitioned.
func (f fleet) connect(nodes, missed string) (rdbs []redis.UniversalClient) {
	for _, name := range nodes {
		client := f.AddClient(rand.Text(), f.nodes[name])
		if strings.ContainsRune(missed, name) {
			client.Partition()
		}
		rdbs = append(rdbs, client.Redis())
	}
	return rdbs
}

// A version of a service runs work under its locks.
type version func(ctx context.Context, work func(context.Context) error) error

// version uses lock 04 on one node, and lock 06 on several.
func (f fleet) version(nodes, missed, name string) version {
	ch := locks.Production06
	if len(nodes) == 1 {
		ch = locks.Production04
	}
	if f.small {
		ch = ch.Small()
	}
	locker := ch.New(locks.Options{}, f.connect(nodes, missed)...)
	return func(ctx context.Context, work func(context.Context) error) error {
		return locker.Do(ctx, name, story.TTL, work)
	}
}

func nest(outer, inner version) version {
	return func(ctx context.Context, work func(context.Context) error) error {
		return outer(ctx, func(ctx context.Context) error { return inner(ctx, work) })
	}
}

// overlap reports whether second enters the critical section while first is in it.
func (f fleet) overlap(first, second version) (entered bool) {
	ctx, cancel := context.WithTimeout(ctx, story.TTL)
	defer cancel()
	err := first(ctx, func(ctx context.Context) error {
		entered = f.enters(second)
		return ctx.Err()
	})
	require.NoError(f, err)
	require.True(f, f.enters(second), "after the release")
	return entered
}

// enters reports whether v reaches the critical section. It gives up before a key can expire.
func (f fleet) enters(v version) (entered bool) {
	ctx, cancel := context.WithTimeout(ctx, story.TTL/2)
	defer cancel()
	err := v(ctx, func(context.Context) error {
		entered = true
		return nil
	})
	require.Equal(f, entered, err == nil, "%v", err)
	return entered
}
