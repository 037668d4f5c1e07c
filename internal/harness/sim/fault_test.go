package sim

import (
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
)

// Each case injects one kind of fault and checks the whole history. A retries after a network
// error; B does not.
func TestFaults(t *testing.T) {
	for _, tt := range []struct {
		name     string
		scenario func(w *World, n *Node, a, b *Client)
		want     string
	}{
		{"paused before a command", func(w *World, n *Node, a, b *Client) {
			a.PauseBefore(resp.Releases) // The SET does not match.
			setNX(a, 1)
			del(a)
			w.AdvanceTo(9 * sec)
			a.Resume()
			del(a)
		}, `
			0s A: SET NX PX 30000 → OK, A, TTL 30s
			0s A: pauses before DEL
			9s A: resumes
			9s A: DEL → 1, free
			9s A: DEL → 0, free
		`},
		{"paused after a command", func(w *World, n *Node, a, b *Client) {
			a.LoseRequest(resp.Acquires, 1) // A lost request does not trigger PauseAfter.
			a.PauseAfter(resp.Acquires)
			setNX(a, 1)
			w.AdvanceTo(9 * sec)
			a.Resume()
		}, `
			0s A: SET is lost
			100ms A: SET NX PX 30000 → OK, A, TTL 30s
			100ms A: pauses after SET
			9s A: resumes
			9s A: ← OK
		`},
		{"crashed after a command", func(w *World, n *Node, a, b *Client) {
			a.Resume() // No effect: A is running.
			a.CrashAfter(resp.Acquires)
			setNX(a, 1)
			get(a)
			w.AdvanceTo(10 * sec)
			a.Thaw() // No effect: A has crashed.
			w.AdvanceTo(31 * sec)
		}, `
			0s A: SET NX PX 30000 → OK, A, TTL 30s
			0s A: crashes
			30s Redis: expired k: free
		`},
		{"a lost request", func(w *World, n *Node, a, b *Client) {
			a.LoseRequest(resp.Acquires, 1)
			setNX(a, 1)
			w.AdvanceTo(sec)
			b.LoseRequest(resp.Any, 1)
			get(b)
		}, `
			0s A: SET is lost
			100ms A: SET NX PX 30000 → OK, A, TTL 30s
			1s B: GET is lost
			1s B: ← EOF
		`},
		{"a lost reply", func(w *World, n *Node, a, b *Client) {
			a.LoseReply(resp.Acquires, 1)
			setNX(a, 1)
			w.AdvanceTo(sec)
			b.LoseReply(resp.Releases, 1)
			del(b)
		}, `
			0s A: SET NX PX 30000 → OK, lost, A, TTL 30s
			100ms A: SET NX PX 30000 → nil, A, TTL 29.9s
			1s B: DEL → 1, lost, free
			1s B: ← EOF
		`},
		{"a delayed request", func(w *World, n *Node, a, b *Client) {
			late := b.DeliverLate(resp.Acquires)
			require.False(w, late.Caught())
			setNX(b, 1)
			require.True(w, late.Caught())
			w.AdvanceTo(6 * sec)
			late.Deliver()
			get(b)
			late = b.DeliverLate(resp.Releases)
			del(b)
			w.AdvanceTo(7 * sec)
			late.Deliver() // before B's timeout
		}, `
			0s B: SET is delayed
			5s B: ← i/o timeout
			6s B: delayed SET arrives
			6s B: SET NX PX 30000 → OK, B, TTL 30s
			6s B: GET → B's token, B, TTL 30s
			6s B: DEL is delayed
			7s B: delayed DEL arrives
			7s B: DEL → 1, free
		`},
		{"a delayed request to a crashed node", func(w *World, n *Node, a, b *Client) {
			late := b.DeliverLate(resp.Acquires)
			setNX(b, 1)
			w.AdvanceTo(sec)
			n.Crash()
			w.AdvanceTo(2 * sec)
			late.Deliver()
		}, `
			0s B: SET is delayed
			1s Redis: goes down
			1s B: ← EOF
			2s B: delayed SET arrives
		`},
		{"frozen", func(w *World, n *Node, a, b *Client) {
			setNX(a, 1)
			w.AdvanceTo(sec)
			a.Freeze()
			w.AdvanceTo(2 * sec)
			get(a)
			w.AdvanceTo(9 * sec)
			a.Thaw()
		}, `
			0s A: SET NX PX 30000 → OK, A, TTL 30s
			1s A: freezes
			9s A: thaws
			9s A: GET → A's token, A, TTL 21s
		`},
		{"frozen while a reply is in flight", func(w *World, n *Node, a, b *Client) {
			get(a) // Open the connection.
			n.Hang()
			setNX(a, 1)
			w.AdvanceTo(sec)
			a.Freeze()
			n.Resume()
			w.AdvanceTo(3 * sec)
			a.Thaw()
		}, `
			0s A: GET → nil, free
			0s Redis: hangs
			1s A: freezes
			1s Redis: resumes
			1s A: SET NX PX 30000 → OK, A, TTL 30s
			3s A: thaws
			3s A: ← OK
		`},
		{"a partition", func(w *World, n *Node, a, b *Client) {
			get(a)
			a.Partition()
			get(a)
			get(b)
			w.AdvanceTo(9 * sec)
			a.Heal()
			get(a)
		}, `
			0s A: GET → nil, free
			0s A: is partitioned
			0s B: GET → nil, free
			1.5s A: ← dial sim: connection refused
			9s A: reconnects
			9s A: GET → nil, free
		`},
		{"error replies", func(w *World, n *Node, a, b *Client) {
			n.FailCommands("OOM command not allowed")
			setNX(a, 1)
			w.AdvanceTo(sec)
			n.Recover()
			setNX(a, 1)
		}, `
			0s Redis: rejects commands: OOM command not allowed
			0s A: SET NX PX 30000 → OOM command not allowed, free
			1s Redis: recovers
			1s A: SET NX PX 30000 → OK, A, TTL 30s
		`},
		{"a node that hangs", func(w *World, n *Node, a, b *Client) {
			get(b) // Open the connection.
			n.Hang()
			setNX(b, 1)
			w.AdvanceTo(6 * sec)
			n.Resume() // The SET executes although B has timed out.
			n.Hang()
			get(b)
			w.AdvanceTo(7 * sec)
			n.Restart() // The queued GET is lost.
		}, `
			0s B: GET → nil, free
			0s Redis: hangs
			5s B: ← i/o timeout
			6s Redis: resumes
			6s B: SET NX PX 30000 → OK, B, TTL 30s
			6s Redis: hangs
			7s Redis: restarts with its data
			7s B: ← EOF
		`},
		{"a node that crashes", func(w *World, n *Node, a, b *Client) {
			setNX(a, 1)
			w.AdvanceTo(sec)
			n.Crash()
			get(a)
			w.AdvanceTo(10 * sec)
			n.Restart() // Downtime counts against the TTL.
			get(a)
			w.AdvanceTo(11 * sec)
			n.RestartEmpty()
			get(a)
			w.AdvanceTo(time.Minute)
		}, `
			0s A: SET NX PX 30000 → OK, A, TTL 30s
			1s Redis: goes down
			2.5s A: ← dial sim: connection refused
			10s Redis: restarts with its data
			10s A: GET → A's token, A, TTL 20s
			11s Redis: restarts empty
			11.1s A: GET → nil, free
		`},
		{"a clock that jumps", func(w *World, n *Node, a, b *Client) {
			setNX(a, 1)
			n.Set("forever", "x", 0)
			w.AdvanceTo(sec)
			n.JumpClock(-10 * sec)
			get(a)
			w.AdvanceTo(2 * sec)
			n.JumpClock(20 * sec)
			get(a)
			w.AdvanceTo(21 * sec)
			setNX(a, 2)
			w.AdvanceTo(22 * sec)
			n.JumpClock(time.Minute)
			get(a)
			require.Equal(w, "x", n.Value("forever"))
		}, `
			0s A: SET NX PX 30000 → OK, A, TTL 30s
			0s Redis: set
			1s Redis: clock jumps by -10s
			1s A: GET → A's token, A, TTL 39s
			2s Redis: clock jumps by 20s
			2s A: GET → A's token, A, TTL 18s
			20s Redis: expired k: free
			21s A: SET NX PX 30000 → OK, A, TTL 30s
			22s Redis: clock jumps by 1m0s
			22s Redis: expired k: free
			22s A: GET → nil, free
		`},
		{"external changes to a key", func(w *World, n *Node, a, b *Client) {
			setNX(a, 1)
			w.AdvanceTo(sec)
			n.Delete("k")
			setNX(b, 2)
			w.AdvanceTo(2 * sec)
			n.Set("k", "foreign", 0)
			get(a)
			w.AdvanceTo(time.Hour) // it has no TTL
			n.Set("k", tokenOf(1), sec)
			get(a)
			w.AdvanceTo(2 * time.Hour)
		}, `
			0s A: SET NX PX 30000 → OK, A, TTL 30s
			1s Redis: removed k: free
			1s B: SET NX PX 30000 → OK, B, TTL 30s
			2s Redis: set k: outsider, no TTL
			2s A: GET → foreign, outsider, no TTL
			1h0m0s Redis: set k: A, TTL 1s
			1h0m0s A: GET → A's token, A, TTL 1s
			1h0m1s Redis: expired k: free
		`},
		{"a pipeline", func(w *World, n *Node, a, b *Client) {
			a.PauseBefore(gets)
			a.Do(func() {
				_, err := a.Redis().Pipelined(ctx, func(p redis.Pipeliner) error {
					p.Set(ctx, "k", "1", 0)
					return p.Get(ctx, "k").Err()
				})
				require.NoError(w, err)
			})
			w.AdvanceTo(sec)
			a.Resume()
		}, `
			0s A: SET → OK, A, no TTL
			0s A: pauses before GET
			1s A: resumes
			1s A: GET → 1, A, no TTL
		`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h := Run(t, func(w *World) {
				n := w.AddNode("Redis")
				tt.scenario(w, n, w.AddClient("A", n), w.AddClient("B", n, noRetries))
			})
			require.Equal(t, strings.ReplaceAll(strings.TrimSpace(tt.want), "\t", ""), transcript(h))
		})
	}
}

// A request that a timer triggers during a freeze is sent at the thaw, unless it has timed out.
func TestRequestDuringFreeze(t *testing.T) {
	for thaw, arrives := range map[time.Duration]bool{3 * sec: true, 9 * sec: false} {
		h := Run(t, func(w *World) {
			a := w.AddClient("A", w.AddNode("Redis"), noRetries, func(o *redis.Options) {
				o.WriteTimeout = 5 * sec
			})
			setNX(a, 1) // Open the connection.
			a.Enqueue(func() {
				time.Sleep(2 * sec)
				a.Redis().Get(ctx, "k")
			})
			w.AdvanceTo(sec)
			a.Freeze()
			w.AdvanceTo(thaw)
			a.Thaw()
			w.AdvanceTo(time.Minute)
		})
		require.Equal(t, arrives, strings.Contains(transcript(h), "3s A: GET"))
	}
}

func TestRestartFlushesScripts(t *testing.T) {
	Run(t, func(w *World) {
		n := w.AddNode("Redis")
		a := w.AddClient("A", n)
		script := redis.NewScript("return 1")
		a.Do(func() { require.NoError(w, script.Load(ctx, a.Redis()).Err()) })
		a.Do(func() { require.NoError(w, script.EvalSha(ctx, a.Redis(), nil).Err()) })
		n.Restart()
		a.Do(func() { require.ErrorContains(w, script.EvalSha(ctx, a.Redis(), nil).Err(), "NOSCRIPT") })
		w.AdvanceTo(sec)
	})
}
