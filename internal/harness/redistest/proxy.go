package redistest

import (
	"bufio"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/alicebob/miniredis/v2/proto"
	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/resp"
)

// Proxy is a TCP proxy that parses the Redis protocol and injects faults into single commands. Its
// faults have the same names as those of internal/harness/sim.
//
// A fault applies to the next matching requests on any connection. If several faults match, the
// one added first wins. Only Partition affects a connection's handshake.
//
// Each connection forwards one request at a time, so a held request blocks those behind it.
type Proxy struct {
	listener
	t T

	mu          sync.Mutex
	partitioned bool
	refusal     string // the error set by FailCommands
	clients     []net.Conn
	requests    []string
	rules       []proxyRule
	delay       time.Duration
}

type proxyRule = resp.Rule[*Late]

// NewProxy starts a proxy to the server at target. It keeps working if the server restarts.
func NewProxy(t T, target string) *Proxy {
	t.Helper()
	p := &Proxy{t: t}
	p.listen(t, target, p.serve)
	return p
}

// Client returns a new client that connects through the proxy and is closed when the test ends.
// Unless opts changes MaxRetries, go-redis sends a command up to four times.
func (p *Proxy) Client(t T, opts ...func(*redis.Options)) *redis.Client {
	o := &redis.Options{Addr: p.Addr()}
	for _, opt := range opts {
		opt(o)
	}
	return NewClient(t, o)
}

// LoseReply lets the server execute the request, then closes the connection without a reply.
func (p *Proxy) LoseReply(m resp.Match, times int) {
	p.addRule(proxyRule{Fault: resp.LoseReply, Match: m, Times: times})
}

// LoseRequest closes the client's connection without forwarding the request.
func (p *Proxy) LoseRequest(m resp.Match, times int) {
	p.addRule(proxyRule{Fault: resp.LoseRequest, Match: m, Times: times})
}

// FailUpstream lets the server execute the request, then replies "upstream failure", as Envoy does
// when it has lost its connection to the server. The simulator has no such fault.
func (p *Proxy) FailUpstream(m resp.Match, times int) {
	p.addRule(proxyRule{Fault: resp.FailUpstream, Match: m, Times: times})
}

// DeliverLate holds the next matching request until [Late.Deliver], even if the client gives up.
func (p *Proxy) DeliverLate(m resp.Match) *Late {
	late := newLate(p.t)
	p.addRule(proxyRule{Fault: resp.DeliverLate, Match: m, Times: 1, Late: late})
	return late
}

func (p *Proxy) addRule(rule proxyRule) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rules = append(p.rules, rule)
}

// PendingFaults returns how many faults still wait for a matching request.
func (p *Proxy) PendingFaults() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	pending := 0
	for _, rule := range p.rules {
		pending += rule.Times
	}
	return pending
}

// FailCommands makes the proxy reply with an error, such as "READONLY ...", instead of forwarding
// requests. Other faults take precedence.
func (p *Proxy) FailCommands(message string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refusal = message
}

// Recover ends FailCommands.
func (p *Proxy) Recover() { p.FailCommands("") }

// Delay delays each reply by d from now on, on top of other faults.
func (p *Proxy) Delay(d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.delay = d
}

// Partition closes all client connections, and new ones until Heal. Requests in flight still
// arrive.
func (p *Proxy) Partition() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.partitioned = true
	for _, c := range p.clients {
		_ = c.Close()
	}
}

// Heal ends a Partition for new connections.
func (p *Proxy) Heal() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.partitioned = false
}

// Requests returns the names of all requests that the proxy has read, except for handshakes.
func (p *Proxy) Requests() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.requests)
}

// serve forwards the requests of one connection, and their replies. Returning closes the
// connection, which is how a request or a reply gets lost.
func (p *Proxy) serve(client, server net.Conn) {
	defer client.Close()
	defer server.Close()
	p.register(client)
	replies := make(chan string)
	p.running.Go(func() { p.readReplies(server, client, replies) })

	requests := bufio.NewReader(client)
	for {
		args, request, err := resp.ReadRequest(requests)
		if err != nil {
			return
		}
		plan := p.planRequest(args)
		if plan.fault == resp.LoseRequest {
			return
		}
		if plan.fault == resp.DeliverLate && !plan.late.hold(p.ctx) {
			return
		}

		var reply string
		if plan.refusal != "" {
			reply = "-" + plan.refusal + "\r\n" // a RESP error
		} else {
			_, _ = io.WriteString(server, request) // on an error, readReplies closes replies
			var serverIsUp bool
			reply, serverIsUp = <-replies
			if !serverIsUp {
				return
			}
		}

		if !p.sleep(plan.delay) {
			return
		}
		if plan.fault == resp.LoseReply {
			return
		}
		if plan.fault == resp.FailUpstream {
			reply = "-upstream failure\r\n"
		}
		_, _ = io.WriteString(client, reply) // an error means that the client has left
		if plan.fault == resp.DeliverLate {
			close(plan.late.answered)
		}
	}
}

// pubSubMessage is how a published message starts in RESP3: a push of three elements, the first
// of which is "message".
const pubSubMessage = ">3\r\n$7\r\nmessage\r\n"

// readReplies sends the server's replies to the channel, and pub/sub messages to the client.
func (p *Proxy) readReplies(server, client net.Conn, replies chan<- string) {
	defer client.Close() // so that an idle client notices when the server exits
	defer close(replies)
	r := bufio.NewReader(server)
	for {
		reply, err := proto.Read(r)
		switch {
		case err != nil:
			return
		case strings.HasPrefix(reply, pubSubMessage):
			_, _ = io.WriteString(client, reply)
		default:
			select {
			case replies <- reply:
			case <-p.ctx.Done():
			}
		}
	}
}

// register records a new connection, and closes it during a Partition.
func (p *Proxy) register(client net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clients = append(p.clients, client)
	if p.partitioned {
		_ = client.Close()
	}
}

// requestPlan is what the proxy does to one request. The zero value forwards it undisturbed.
type requestPlan struct {
	fault   resp.Fault
	late    *Late         // holds the request, if fault is DeliverLate
	refusal string        // if set, the error to reply with instead of forwarding the request
	delay   time.Duration // before the reply
}

// planRequest records a request and decides which faults apply to it.
func (p *Proxy) planRequest(args []string) requestPlan {
	if resp.IsSetup(args) {
		return requestPlan{}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.requests = append(p.requests, resp.Name(args))
	rule := resp.ConsumeRule(p.rules, args,
		resp.LoseRequest, resp.LoseReply, resp.DeliverLate, resp.FailUpstream)
	if rule.Fault == 0 { // no rule matches
		return requestPlan{refusal: p.refusal, delay: p.delay}
	}
	return requestPlan{fault: rule.Fault, late: rule.Late, delay: p.delay}
}
