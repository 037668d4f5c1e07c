package redistest

import (
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2/proto"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
)

// noRetries makes a client return the first error.
func noRetries(o *redis.Options) { o.MaxRetries = -1 }

// startProxy returns a server, a proxy to it, and a client that bypasses the proxy.
func startProxy(t *testing.T) (*Server, *Proxy, *redis.Client) {
	t.Helper()
	s := Start(t)
	return s, NewProxy(t, s.Addr()), s.Client(t)
}

// Without faults, pipelines and pub/sub messages pass through unchanged.
func TestProxyForwardsConcurrentTraffic(t *testing.T) {
	ctx := t.Context()
	_, p, direct := startProxy(t)
	news := p.Client(t).Subscribe(ctx, "news")
	defer news.Close()
	_, err := news.Receive(ctx) // wait for the confirmation
	require.NoError(t, err)

	const clients, commandsEach = 4, 300
	var wg sync.WaitGroup
	for range clients {
		c := p.Client(t)
		wg.Go(func() {
			_, err := c.Pipelined(ctx, func(pipe redis.Pipeliner) error {
				for range commandsEach {
					pipe.Incr(ctx, "n")
				}
				return nil
			})
			if err != nil {
				t.Errorf("pipeline: %v", err)
			}
		})
	}
	wg.Wait()
	n, err := direct.Get(ctx, "n").Int()
	require.NoError(t, err)
	require.Equal(t, clients*commandsEach, n)
	require.Len(t, p.Requests(), n)

	require.EqualValues(t, 1, direct.Publish(ctx, "news", "done").Val())
	message, err := news.ReceiveMessage(ctx)
	require.NoError(t, err)
	require.Equal(t, "done", message.Payload)
}

// The proxy lists requests by name and omits the handshake.
func TestRequests(t *testing.T) {
	ctx := t.Context()
	_, p, _ := startProxy(t)
	c := p.Client(t)
	require.NoError(t, c.Ping(ctx).Err())
	require.Empty(t, p.Requests())
	require.NoError(t, c.Set(ctx, "k", "v", 0).Err())
	require.NoError(t, c.Eval(ctx, "-- release: delete the key\nreturn 1", []string{"k"}).Err())
	require.Equal(t, []string{"SET", "release"}, p.Requests())
}

// A command whose reply is lost was executed; a lost request was not. Earlier commands on the
// connection get their replies, and later ones never arrive.
func TestLossInAPipeline(t *testing.T) {
	for name, test := range map[string]struct {
		lose     func(*Proxy, resp.Match, int)
		executed int64
	}{
		"reply":   {lose: (*Proxy).LoseReply, executed: 1},
		"request": {lose: (*Proxy).LoseRequest, executed: 0},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			_, p, direct := startProxy(t)
			test.lose(p, resp.Named("INCR"), 1)
			// Use a raw connection, because go-redis would fail every command of the pipeline.
			raw, err := net.Dial("tcp", p.Addr())
			require.NoError(t, err)
			defer raw.Close()
			_, err = io.WriteString(raw, proto.Strings("SET", "before", "1")+
				proto.Strings("INCR", "n")+proto.Strings("SET", "after", "1"))
			require.NoError(t, err)

			require.NoError(t, raw.SetReadDeadline(time.Now().Add(waitTimeout)))
			got, err := io.ReadAll(raw)
			require.NotErrorIs(t, err, os.ErrDeadlineExceeded, "the connection is broken")
			require.Equal(t, "+OK\r\n", string(got))
			require.EqualValues(t, 1, direct.Exists(ctx, "before").Val())
			require.Equal(t, test.executed, direct.Exists(ctx, "n").Val())
			require.Zero(t, direct.Exists(ctx, "after").Val())
		})
	}
}

// By default, go-redis retries after a lost reply, and SETNX then finds the key that it has set.
func TestLoseReplyWithClientRetries(t *testing.T) {
	ctx := t.Context()
	_, p, direct := startProxy(t)
	p.LoseReply(resp.Named("SET"), 2)

	created, err := p.Client(t).SetNX(ctx, "k", "v", time.Minute).Result()
	require.NoError(t, err)
	require.False(t, created)
	require.Equal(t, "v", direct.Get(ctx, "k").Val())
	require.Equal(t, []string{"SET", "SET", "SET"}, p.Requests(), "the third reply arrives")
}

// The proxy sees each command of a transaction, which commits even if the reply to EXEC is lost.
func TestLoseReplyOfATransaction(t *testing.T) {
	ctx := t.Context()
	_, p, direct := startProxy(t)
	p.LoseReply(resp.Named("EXEC"), 1)

	_, err := p.Client(t, noRetries).TxPipelined(ctx, func(pipe redis.Pipeliner) error {
		return pipe.Set(ctx, "k", "v", 0).Err()
	})
	require.ErrorIs(t, err, io.EOF)
	require.Equal(t, "v", direct.Get(ctx, "k").Val())
	require.Equal(t, []string{"MULTI", "SET", "EXEC"}, p.Requests())
}

func TestFaultsCanMatchAnyArgument(t *testing.T) {
	ctx := t.Context()
	_, p, direct := startProxy(t)
	p.LoseRequest(func(args []string) bool { return slices.Contains(args, "k2") }, 1)

	c := p.Client(t, noRetries)
	require.NoError(t, c.Set(ctx, "k1", "v", 0).Err())
	require.ErrorIs(t, c.Set(ctx, "k2", "v", 0).Err(), io.EOF)
	require.Equal(t, []string{"k1"}, direct.Keys(ctx, "*").Val())
	require.Equal(t, []string{"SET", "SET"}, p.Requests(), "a lost request is listed too")
}

// A late request arrives when it is delivered, whether its client still waits or has left.
func TestDeliverLate(t *testing.T) {
	ctx := t.Context()
	_, p, direct := startProxy(t)
	for _, disconnects := range []bool{false, true} {
		late := p.DeliverLate(resp.Named("INCR"))
		c := p.Client(t, noRetries)
		before := direct.Get(ctx, "n").Val()
		got := async(func() error { return c.Incr(ctx, "n").Err() })
		eventually(t, late.Caught)
		if disconnects {
			require.NoError(t, c.Close()) // as go-redis does after a timeout
			require.Error(t, <-got)
		}
		require.Equal(t, before, direct.Get(ctx, "n").Val())
		late.Deliver()
		require.NotEqual(t, before, direct.Get(ctx, "n").Val(), "executed when Deliver returns")
		if !disconnects {
			require.NoError(t, <-got)
			require.NoError(t, c.Incr(ctx, "n").Err(), "the fault applies only once")
		}
	}
}

// A test must not pass if the late request that it depends on was never executed.
func TestDeliverFailsTheTestWithoutAReply(t *testing.T) {
	requireDeliverFails := func(t *testing.T, late *Late) {
		t.Helper()
		r := &recorder{TB: t}
		late.t = r
		late.timeout = 100 * time.Millisecond
		late.Deliver()
		require.Equal(t, "error: redistest: no late request was answered within 100ms", r.text)
	}

	t.Run("no request matches", func(t *testing.T) {
		_, p, _ := startProxy(t)
		requireDeliverFails(t, p.DeliverLate(resp.Named("SET")))
	})
	t.Run("the server has crashed", func(t *testing.T) {
		s, p, _ := startProxy(t)
		late := p.DeliverLate(resp.Named("SET"))
		c := p.Client(t, noRetries)
		got := async(func() error { return c.Set(t.Context(), "k", "v", 0).Err() })
		eventually(t, late.Caught)
		s.Crash()
		require.ErrorIs(t, <-got, io.EOF)
		requireDeliverFails(t, late)
	})
}

// When a hung server resumes, it executes what the proxy forwarded, even if the client has left.
func TestHungServerBehindTheProxy(t *testing.T) {
	ctx := t.Context()
	s, p, direct := startProxy(t)
	c := p.Client(t, noRetries)
	require.NoError(t, c.Ping(ctx).Err()) // complete the handshake

	s.Hang()
	got := async(func() error { return c.Set(ctx, "k", "late", 0).Err() })
	eventually(t, func() bool { return len(p.Requests()) == 1 })
	require.NoError(t, c.Close())
	require.Error(t, <-got)

	s.Resume()
	eventually(t, func() bool { return direct.Get(ctx, "k").Val() == "late" })
}

// A delay comes on top of other faults, and does not block the proxy's shutdown.
func TestDelay(t *testing.T) {
	ctx := t.Context()
	_, p, direct := startProxy(t)
	c := p.Client(t, noRetries)
	const d = 30 * time.Millisecond
	p.Delay(d)
	p.LoseReply(resp.Named("SET"), 1)
	start := time.Now()
	require.ErrorIs(t, c.Set(ctx, "k", "v", 0).Err(), io.EOF)
	require.NoError(t, c.Get(ctx, "k").Err())
	require.GreaterOrEqual(t, time.Since(start), 2*d)

	p.FailCommands("OOM command not allowed")
	start = time.Now()
	require.EqualError(t, c.Del(ctx, "k").Err(), "OOM command not allowed")
	require.GreaterOrEqual(t, time.Since(start), d)
	p.Recover()

	p.Delay(time.Hour)
	async(func() error { return c.Set(ctx, "k", "w", 0).Err() })
	eventually(t, func() bool { return direct.Get(ctx, "k").Val() == "w" })
}

// Partition fails commands immediately until Heal. A request already in flight still arrives.
func TestPartitionAndHeal(t *testing.T) {
	ctx := t.Context()
	_, p, direct := startProxy(t)
	c := p.Client(t, noRetries)
	late := p.DeliverLate(resp.Named("SET"))
	got := async(func() error { return c.Set(ctx, "k", "late", 0).Err() })
	eventually(t, late.Caught)

	p.Partition()
	require.ErrorIs(t, <-got, io.EOF)
	require.Error(t, c.Get(ctx, "k").Err())
	require.Equal(t, []string{"SET"}, p.Requests())
	late.Deliver()
	require.Equal(t, "late", direct.Get(ctx, "k").Val())

	p.Heal()
	require.Equal(t, "late", c.Get(ctx, "k").Val())
}

// A refused command never reaches the server, and the connection stays usable.
func TestRefuse(t *testing.T) {
	ctx := t.Context()
	_, p, direct := startProxy(t)
	c := p.Client(t, noRetries)
	p.FailCommands("OOM command not allowed")
	require.EqualError(t, c.Set(ctx, "k", "v", 0).Err(), "OOM command not allowed")
	require.Zero(t, direct.DBSize(ctx).Val())
	p.Recover()
	require.NoError(t, c.Set(ctx, "k", "v", 0).Err())
	require.EqualValues(t, 1, c.PoolStats().TotalConns)
}

// A client can connect even if every fault matches every command.
func TestFaultsSkipTheHandshake(t *testing.T) {
	_, p, _ := startProxy(t)
	everything := func([]string) bool { return true }
	p.LoseRequest(everything, 1)
	p.LoseReply(everything, 1)
	p.FailCommands("ERR no")
	p.Delay(time.Hour)
	late := p.DeliverLate(everything)
	require.NoError(t, p.Client(t, noRetries).Ping(t.Context()).Err())
	require.False(t, late.Caught())
}

// Faults apply in the order in which they were added, across connections.
func TestFaultsApplyInOrder(t *testing.T) {
	ctx := t.Context()
	_, p, direct := startProxy(t)
	p.LoseRequest(resp.Named("INCR"), 2)
	p.LoseReply(resp.Named("INCR"), 1)
	p.LoseRequest(resp.Named("INCR"), 1)
	var executed []string
	for range 4 {
		require.ErrorIs(t, p.Client(t, noRetries).Incr(ctx, "n").Err(), io.EOF)
		executed = append(executed, direct.Get(ctx, "n").Val())
	}
	require.Equal(t, []string{"", "", "1", "1"}, executed)
	require.NoError(t, p.Client(t, noRetries).Incr(ctx, "n").Err())
}

// An idle connection closes when the server exits, as it would without the proxy.
func TestIdleConnectionClosesWithTheServer(t *testing.T) {
	ctx := t.Context()
	s, p, _ := startProxy(t)
	raw, err := net.Dial("tcp", p.Addr())
	require.NoError(t, err)
	defer raw.Close()
	c := p.Client(t, noRetries)
	require.NoError(t, c.Set(ctx, "k", "v", 0).Err())

	s.Crash()
	require.NoError(t, raw.SetReadDeadline(time.Now().Add(waitTimeout)))
	_, err = raw.Read(make([]byte, 1))
	require.ErrorIs(t, err, io.EOF)
	s.Restart()
	require.ErrorIs(t, c.Get(ctx, "k").Err(), redis.Nil)
}

// Move affects only new connections.
func TestMove(t *testing.T) {
	ctx := t.Context()
	_, p, _ := startProxy(t)
	before, after := p.Client(t), p.Client(t)
	require.NoError(t, before.Set(ctx, "k", "v", 0).Err())
	p.Move(Start(t).Addr())
	require.Equal(t, "v", before.Get(ctx, "k").Val())
	require.ErrorIs(t, after.Get(ctx, "k").Err(), redis.Nil)
}

func TestFailUpstreamExecutesTheRequest(t *testing.T) {
	_, p, _ := startProxy(t)
	c := p.Client(t)
	p.FailUpstream(resp.Named("INCR"), 1)
	require.EqualError(t, c.Incr(t.Context(), "n").Err(), "upstream failure")
	require.EqualValues(t, 2, c.Incr(t.Context(), "n").Val())
}
