package sim

import (
	"os"
	"os/exec"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
)

// Keys expire exactly on time, and are recorded in order of time and then of node.
func TestExpiries(t *testing.T) {
	h := Run(t, func(w *World) {
		n, o := w.AddNode("N"), w.AddNode("O")
		a := w.AddClient("A", n)
		second := a.Connect(o)
		a.Do(func() {
			a.Redis().Set(ctx, "k", "1", 3*sec)
			a.Redis().Set(ctx, "j", "1", 2*sec)
			second.Set(ctx, "k", "1", 2*sec)
			second.Set(ctx, "i", "1", sec)
		})
		w.AdvanceTo(3*sec - time.Millisecond)
		require.Equal(w, "1", n.Value("k"))
		w.AdvanceTo(3*sec + time.Microsecond)
		require.Empty(w, n.Value("k"))
		w.AdvanceTo(time.Minute)
	})
	var keys []string
	for _, e := range h.Events {
		if e.Kind == Expire {
			keys = append(keys, e.RoundedAt().String()+" "+e.Node+" "+e.Key)
		}
	}
	require.Equal(t, []string{"1s O i", "2s N j", "2s O k", "3s N k"}, keys)
}

// A key that a client deletes during the call must not look like a key without a TTL.
func TestTTLIsAtomic(t *testing.T) {
	Run(t, func(w *World) {
		n := w.AddNode("Redis")
		rdb := w.AddClient("A", n).Redis()
		var done atomic.Bool
		go func() {
			defer done.Store(true)
			for range 1000 {
				rdb.Set(ctx, "k", "1", sec)
				rdb.Del(ctx, "k")
			}
		}()
		for !done.Load() {
			require.NotEqual(w, Forever, n.TTL("k"))
		}
	})
}

// A token is named after the client that first sent it, in both commands and replies.
func TestTokenLabels(t *testing.T) {
	h := Run(t, func(w *World) {
		n := w.AddNode("Redis")
		a, b := w.AddClient("A", n), w.AddClient("AB", n)
		a.Do(func() {
			a.Redis().Set(ctx, "k", tokenOf(1), 0)
			a.Redis().Set(ctx, "j", tokenOf(3), 0)
		})
		b.Do(func() {
			b.Redis().Get(ctx, "j")
			b.Redis().Do(ctx, "DELEX", "k", "IFEQ", tokenOf(2))
			b.Redis().HSet(ctx, "h", "owner:"+tokenOf(1), 1)
			b.Redis().HGetAll(ctx, "h")
			b.Redis().Eval(ctx, "return {ARGV[1], 7, {'x'}, false}", []string{"k"}, tokenOf(2))
			b.Redis().Eval(ctx, "-- peek: test\nreturn ARGV[1]", []string{"k"}, tokenOf(3))
			b.Redis().Get(ctx, "none")
			b.Redis().Ping(ctx)
			b.Redis().DBSize(ctx)
		})
	})
	var commands []string
	for _, e := range h.Events {
		commands = append(commands, e.Text+" → "+e.Reply)
	}
	require.Equal(t, []string{
		"SET → OK",
		"SET → OK",
		"GET → A's token 2",
		"DELEX IFEQ AB's token → 0",
		"HSET owner:A's token 1 → 1",
		"HGETALL → [owner:A's token, 1]",
		"EVAL 1 k AB's token → [AB's token, 7, [x], nil]",
		"peek → A's token 2",
		"GET → nil",
		"DBSIZE → 3",
	}, commands)
}

// Writing a new value changes a key's owner. Reading it or extending its TTL does not.
func TestOwners(t *testing.T) {
	h := Run(t, func(w *World) {
		n := w.AddNode("Redis")
		a, b := w.AddClient("A", n), w.AddClient("B", n)
		rdbA, rdbB := a.Redis(), b.Redis()
		a.Do(func() { rdbA.Set(ctx, "k", tokenOf(1), ttl) })
		b.Do(func() {
			rdbB.Get(ctx, "k")
			rdbB.PExpire(ctx, "k", time.Minute)
			rdbB.Set(ctx, "k", tokenOf(2), time.Minute)
		})
		a.Do(func() { rdbA.Del(ctx, "k") })
		b.Do(func() { rdbB.HSet(ctx, "k", "owner", tokenOf(2)) })
		a.Do(func() {
			rdbA.HGet(ctx, "k", "owner")
			rdbA.HSet(ctx, "k", "owner", tokenOf(1))
			rdbA.Del(ctx, "k")
		})
	})
	var owners []string
	for _, e := range h.Events {
		owners = append(owners, e.Client+" "+e.Text+": "+e.Before+">"+e.After)
	}
	require.Equal(t, []string{
		"A SET ex 30: >A",
		"B GET: A>A",
		"B PEXPIRE 60000: A>A",
		"B SET ex 60: A>B",
		"A DEL: B>",
		"B HSET owner B's token: >B",
		"A HGET owner: B>B",
		"A HSET owner A's token: B>A",
		"A DEL: A>",
	}, owners)
	want := Finding{DeletedOthers, 4, "at 0s A deletes the key that B has held since 0s."}
	require.Equal(t, want, Check(h))
}

func TestResourceRejectsStaleTokens(t *testing.T) {
	h := Run(t, func(w *World) {
		n, r := w.AddNode("Redis"), w.AddResource("stock", 7)
		a, b := w.AddClient("A", n), w.AddClient("B", n)
		a.Read(r, 0)
		b.Read(r, 2)
		b.Write(r, 6, 2)
		require.False(w, a.Write(r, 5, 1))
		_, ok := a.Read(r, 1)
		require.False(w, ok)
	})
	require.Equal(t, `0s A: reads stock: 7
0s B: reads stock: 7
0s B: writes stock: 6
0s A: write rejected: fence 1 < 2
0s A: read rejected: fence 1 < 2`, transcript(h))
}

func TestNothingIsRecordedAfterTheScenario(t *testing.T) {
	h := Run(t, func(w *World) {
		a := w.AddClient("A", w.AddNode("Redis"))
		a.PauseBefore(resp.Any)
		a.Do(func() {
			defer w.Record(Event{Kind: Call, Text: "after the end"})
			require.Error(t, a.Redis().Get(ctx, "k").Err())
		})
	})
	require.Equal(t, []string{"A"}, h.Clients)
	require.Equal(t, []string{"Redis"}, h.Nodes)
	require.Len(t, h.Events, 1)
}

// The scenario fails on purpose, so it runs in a subprocess.
func TestDeliveringTwiceFailsTheTest(t *testing.T) {
	if os.Getenv("SIM_WRONG_USE") != "" {
		Run(t, func(w *World) {
			a := w.AddClient("A", w.AddNode("N"))
			late := a.DeliverLate(gets)
			get(a)
			late.Deliver()
			late.Deliver()
		})
		return
	}
	cmd := exec.Command(os.Args[0], "-test.run="+t.Name(), "-test.timeout=20s")
	cmd.Env = append(os.Environ(), "SIM_WRONG_USE=1")
	out, err := cmd.CombinedOutput()
	require.Error(t, err)
	require.Contains(t, string(out), "A has no delayed request to deliver")
	require.NotContains(t, string(out), "panic")
}
