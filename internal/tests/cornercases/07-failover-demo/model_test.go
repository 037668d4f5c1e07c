package failover_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// This file models the protocol of production/fence.go without clocks or connections, so that
// many schedules can be searched quickly. The tests that use it are in model_search_test.go.
//
// In the first round, each node that grants the lock increments its counter, at least to the
// client's floor, and returns it. The client takes the highest counter of a quorum as its fencing
// token. In the second round, called settle, it stores that token on the nodes, and holds the lock
// once a quorum has confirmed it.
//
// Requests arrive in any order or never, and an acquire can arrive twice. Keys can expire and
// clients can give up at any step. Counters are never lost, and clocks say anything.

const (
	modelNodes   = 5
	modelClients = 3
	modelSteps   = 70 // bounds the length of a schedule
)

// modelNode is one Redis. Its owner is the ID of an attempt, or 0 if the key is free.
type modelNode struct{ owner, counter int }

// variant selects flaws in the protocol. The correct protocol sets only quorum, to 3.
type variant struct {
	noOwnerCheck      bool // settle ignores who holds the key
	noCounterCheck    bool // settle ignores a higher counter
	noWriteBack       bool // settle does not store the token
	keepsMaximum      bool // settle stores the token only if it exceeds the counter
	anyNodeConfirms   bool // nodes that granted nothing count towards the quorum
	lateGrantsConfirm bool // grants after the token was chosen count without a settle
	firstCounter      bool // the token is the first counter received, not the highest
	quorum            int  // less than 3 of the 5 nodes is a flaw
}

// grant models the acquire script. It returns the counter, or 0 if the lock is busy.
func (n *modelNode) grant(id, floor int) int {
	if n.owner != 0 && n.owner != id {
		return 0
	}
	if n.owner == 0 {
		n.owner = id
		n.counter = max(n.counter+1, floor)
	}
	return n.counter
}

// settle models the script of the second round. It reports whether the node confirms the token.
func (n *modelNode) settle(v variant, id, token int) bool {
	if n.owner != id && !v.noOwnerCheck {
		return false
	}
	if n.counter > token && !v.noCounterCheck {
		return false
	}
	switch {
	case v.keepsMaximum:
		n.counter = max(n.counter, token)
	case !v.noWriteBack:
		n.counter = token
	}
	return true
}

func (n *modelNode) release(id int) {
	if n.owner == id {
		n.owner = 0
	}
}

// attempt is a client's state during one acquisition.
type attempt struct {
	id, client int
	floor      int             // from the client's clock
	startedAt  int             // the step of the first request
	acquiredAt int             // the step at which a quorum confirmed the token, or 0
	counters   [modelNodes]int // each node's reply to the acquire, or 0 without a grant
	granted    []int           // the nodes that have granted, in order of reply
	token      int             // 0 until chosen
	confirmed  [modelNodes]bool
	finished   bool // released or abandoned
}

// String names the client and the attempt, as in "B2".
func (a *attempt) String() string { return fmt.Sprintf("%c%d", 'A'+a.client, a.id) }

// message is a request in flight.
type message struct {
	script  string
	attempt *attempt
	node    int
	copies  int // deliveries left
	token   int // for settle only
}

// model is the state of one random schedule.
type model struct {
	variant
	random *rand.Rand

	nodes    [modelNodes]modelNode
	clients  [modelClients]*attempt // each client's latest attempt
	network  []message
	acquired []*attempt // the attempts that have succeeded
	lastID   int
	step     int
	violated bool // a token was duplicated or out of order

	tracing bool // slow, so set only to replay a violation
	trace   []string
}

// run takes random steps until there is a violation or the schedule has its full length.
func (m *model) run() {
	for m.step = 1; m.step < modelSteps; m.step++ {
		switch roll := m.random.IntN(20); {
		case roll < 2: // 10%
			m.expire(m.random.IntN(modelNodes))
		case roll < 5: // 15%
			m.act(m.random.IntN(modelClients))
		case len(m.network) > 0:
			m.deliver(m.takeMessage(m.random.IntN(len(m.network))))
		}
		if m.violated {
			return
		}
	}
}

func (m *model) expire(node int) {
	if m.nodes[node].owner != 0 {
		m.nodes[node].owner = 0
		m.logf("the key expires on N%d", node+1)
	}
}

// act performs a client's next step.
func (m *model) act(client int) {
	a := m.clients[client]
	switch {
	case a == nil || a.finished:
		m.startAttempt(client)
	case m.shouldChooseToken(a):
		m.chooseToken(a)
	case a.acquiredAt > 0 || m.oneIn(4): // a client that is still waiting may give up
		a.finished = true
		m.broadcast(message{script: "release", attempt: a, copies: 1})
		m.logf("%s releases its keys", a)
	}
}

func (m *model) startAttempt(client int) {
	m.lastID++
	a := &attempt{id: m.lastID, client: client, startedAt: m.step}
	if m.oneIn(4) { // Other attempts get no help from their clock.
		a.floor = m.random.IntN(8)
	}
	m.clients[client] = a
	m.broadcast(message{script: "acquire", attempt: a, copies: 2}) // as if it were retried
	m.logf("%s sends acquire", a)
}

// shouldChooseToken reports whether the second round starts now. A late grant with a higher counter
// can restart it.
func (m *model) shouldChooseToken(a *attempt) bool {
	if a.acquiredAt > 0 || len(a.granted) < m.quorum || m.tokenFor(a) <= a.token {
		return false
	}
	return a.token == 0 || m.oneIn(2)
}

// tokenFor returns the token implied by the grants so far.
func (m *model) tokenFor(a *attempt) int {
	if m.firstCounter {
		return a.counters[a.granted[0]]
	}
	return slices.Max(a.counters[:])
}

// chooseToken starts the second round, or skips it if a quorum already stores the token.
func (m *model) chooseToken(a *attempt) {
	a.token = m.tokenFor(a)
	a.confirmed = [modelNodes]bool{}
	m.logf("%s chooses the token %d", a, a.token)

	var storing []int
	for _, node := range a.granted {
		if a.counters[node] == a.token {
			storing = append(storing, node)
		}
	}
	if len(storing) < m.quorum {
		m.broadcast(message{script: "settle", attempt: a, copies: 1, token: a.token})
		return
	}
	for _, node := range storing {
		m.confirm(a, node)
	}
}

func (m *model) broadcast(msg message) {
	for node := range m.nodes {
		msg.node = node
		m.network = append(m.network, msg)
	}
}

// takeMessage takes one copy of the ith message out of the network.
func (m *model) takeMessage(i int) message {
	m.network[i].copies--
	msg := m.network[i]
	if msg.copies == 0 {
		last := len(m.network) - 1
		m.network[i] = m.network[last]
		m.network = m.network[:last]
	}
	return msg
}

// deliver executes a request and processes its reply.
func (m *model) deliver(msg message) {
	switch msg.script {
	case "acquire":
		m.deliverAcquire(msg.attempt, msg.node)
	case "settle":
		m.deliverSettle(msg.attempt, msg.node, msg.token)
	case "release":
		m.nodes[msg.node].release(msg.attempt.id)
		m.logf("%s: release at N%d", msg.attempt, msg.node+1)
	}
}

func (m *model) deliverAcquire(a *attempt, node int) {
	counter := m.nodes[node].grant(a.id, a.floor)
	m.logf("%s: acquire at N%d → %d", a, node+1, counter)
	if counter == 0 || a.counters[node] != 0 {
		return // busy, or a duplicate
	}
	a.counters[node] = counter
	a.granted = append(a.granted, node)
	if m.lateGrantsConfirm && a.token != 0 {
		m.confirm(a, node)
	}
}

func (m *model) deliverSettle(a *attempt, node, token int) {
	// The client sends settle only to nodes that have granted the lock.
	hasGranted := a.counters[node] != 0
	if !hasGranted && !m.anyNodeConfirms {
		return
	}
	if hasGranted && !m.nodes[node].settle(m.variant, a.id, token) {
		return
	}
	m.logf("%s: settle at N%d → 1", a, node+1)
	if token == a.token { // otherwise the second round has restarted since
		m.confirm(a, node)
	}
}

// confirm records that a node stores the token. At a quorum, the attempt has acquired the lock.
func (m *model) confirm(a *attempt, node int) {
	a.confirmed[node] = true
	confirmations := 0
	for _, confirmed := range a.confirmed {
		if confirmed {
			confirmations++
		}
	}
	if a.finished || a.acquiredAt > 0 || confirmations < m.quorum {
		return
	}
	a.acquiredAt = m.step
	m.logf("%s acquires with token %d", a, a.token)
	m.checkToken(a)
	m.acquired = append(m.acquired, a)
}

// checkToken checks that a's token is unique, and higher than that of every acquisition that
// completed before a started.
func (m *model) checkToken(a *attempt) {
	for _, earlier := range m.acquired {
		duplicate := earlier.token == a.token
		outOfOrder := earlier.acquiredAt < a.startedAt && earlier.token > a.token
		if duplicate || outOfOrder {
			m.logf("violation: %s already had token %d", earlier, earlier.token)
			m.violated = true
			return
		}
	}
}

// oneIn returns true with a probability of 1/n.
func (m *model) oneIn(n int) bool { return m.random.IntN(n) == 0 }

func (m *model) logf(format string, args ...any) {
	if m.tracing {
		m.trace = append(m.trace, fmt.Sprintf(format, args...))
	}
}
