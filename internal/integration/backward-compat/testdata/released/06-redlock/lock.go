// Package redlock is chapter 6: a lock on a majority of independent Redis nodes.
//
// The locks of chapters 1 to 5 trust one Redis. When it dies, its replica may not have seen the key, and lets the next one in.
// Here a lock is held where a majority of N nodes, which don't replicate each other, has granted it. Two majorities share
// a node, so a minority may die or hang without letting a second holder in.
//
// It goes on from chapter 4 and leaves chapter 5's owner behind: reentrancy and a majority have nothing to do with each other.
// What chapter 4 knew of its one key, when it can end at the earliest, is known here of every node. The lease ends when fewer
// than a majority of them are sure.
//
// Guaranteed, while no node forgets what it has granted, and their clocks run about equally fast:
//   - Mutual exclusion for as long as Context has not ended.
//   - A call is decided when a majority has said yes, or can't any more. It does not wait for slow nodes, and for a node
//     that hangs only when the others are split: for its request timeout, in a renewal for a third of what is left of the
//     lease, and in an Unlock for two seconds. So the last nodes may be a moment behind: just after
//     TryLock they may not have the key yet, and just after Unlock they may have it still.
//   - A failed attempt is taken back wherever it may have left a key, also where its request arrives late, and waits for that
//     for up to the request timeout. If it arrives so late that go-redis has given up waiting for it, or the node is down
//     meanwhile, its TTL ends it: see TestVeryLateGrantStaysForItsTTL.
//   - The lease is valid for ttl, less the time since just before the first request, less a margin for clocks that drift. The
//     same rule holds for each renewal and Extend. When a majority has lost the key, the lock is lost.
//   - All that chapter 4 guarantees.
//
// Not guaranteed:
//   - A node that restarts without its data may vote twice: see TestNodeRestartsEmpty. Keep it away for the longest ttl.
//   - A node whose clock jumps forgets the key too early: see TestClockJumps.
//   - No renewal asks again for a vote that a node has lost, or has not given at the beginning. A lease ends when a majority
//     has been away, one after the other, each for longer than its key lasted: see TestLostVotesDontComeBack.
//   - A paused process notices nothing while it is paused, and may write after its lease: see TestHolderFrozen. If the whole
//     machine has slept, it learns of that with the next renewal.
//   - A nested Lock of the same key waits for itself.
package redlock

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	mathrand "math/rand/v2"
	"net"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// The answers of a lock, for errors.Is. Any other error is about an argument, or is the context's own or a Redis error:
// after a Redis error the outcome is unknown.
var (
	// ErrNotAcquired says that somebody else holds the lock.
	ErrNotAcquired = errors.New("lock not acquired: somebody else holds it")
	// ErrNotHeld says that this acquisition does not own the key. ErrExpired and ErrStolen match it too.
	ErrNotHeld = errors.New("lock not held")
	// ErrExpired says that the key is gone: its TTL ended, or somebody removed it.
	ErrExpired = fmt.Errorf("%w: its key is gone", ErrNotHeld)
	// ErrStolen says that the key belongs to another acquisition.
	ErrStolen = fmt.Errorf("%w: its key belongs to another acquisition", ErrNotHeld)
	// ErrLockLost is the cause with which Lock.Context ends when the lease is lost or can't be guaranteed any longer.
	ErrLockLost = errors.New("lock lost")
)

// Chapter 2's SET answered "taken" when go-redis resent it after a lost reply: the key was there, put
// there by the first copy. No other caller can know our token, so finding it means that we hold the lock.
const acquireScript = `-- acquire: 'OK', or how many milliseconds the other owner has left
if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return 'OK' end
if redis.call('GET', KEYS[1]) == ARGV[1] then return 'OK' end
return redis.call('PTTL', KEYS[1])`

// Chapter 2's gap between GET and DEL is closed: Redis runs no other command while a script runs.
// If the key is gone, DEL answers 0. A replica refuses it: one that was the primary a moment ago can't know.
const releaseScript = `-- release: 1 deleted, 0 the key is gone, -1 it belongs to somebody else
local owner = redis.call('GET', KEYS[1])
if owner and owner ~= ARGV[1] then return -1 end
return redis.call('DEL', KEYS[1])`

// Compare and PEXPIRE in one step, for the reason that made the release a script. PEXPIRE alone would prolong
// another's lease, a SET would revive a key that is gone, and a TTL of 0 or less would delete it and answer 1.
const extendScript = `-- extend: 1 done, 0 the key is gone, -1 it belongs to somebody else
local owner = redis.call('GET', KEYS[1])
if owner and owner ~= ARGV[1] then return -1 end
if tonumber(ARGV[2]) < 1 then return redis.error_reply('ERR a lease must be at least a millisecond') end
return redis.call('PEXPIRE', KEYS[1], ARGV[2])`

// unlockBudget bounds one Unlock, and the clean-up after a failed attempt.
const unlockBudget = 2 * time.Second

// unlockGrace is how long an Unlock whose ctx ends still waits for its answer.
const unlockGrace = 50 * time.Millisecond

// Locker makes locks on a majority of its nodes. It is configuration only and safe for concurrent use.
type Locker struct {
	nodes            []redis.UniversalClient
	quorum           int // more than half of all nodes, whether they can be reached or not
	minWait, maxWait time.Duration

	renewEvery, requestTimeout, maxHold time.Duration // 0: see the options
}

// Option configures a Locker.
type Option func(*Locker)

// WithBackoff sets how long Lock pauses between attempts: at first up to the one, then twice as long each
// time, up to the other. The default is 10 ms and 500 ms.
func WithBackoff(first, longest time.Duration) Option {
	return func(l *Locker) { l.minWait, l.maxWait = first, longest }
}

// WithRenewEvery sets the time between renewals. The default is a third of the ttl.
func WithRenewEvery(d time.Duration) Option { return func(l *Locker) { l.renewEvery = d } }

// WithRequestTimeout bounds each request to a node, except for a release, which has two seconds. The default is 50 ms, or a
// twentieth of the ttl if that is shorter, but not less than 5 ms. A renewal may also take a third of what is left of the lease.
func WithRequestTimeout(d time.Duration) Option { return func(l *Locker) { l.requestTimeout = d } }

// WithMaxHold ends every lease after d, however long its holder works: a holder that hangs must not hold for ever.
// No ttl may be longer than d. The default is no such limit.
func WithMaxHold(d time.Duration) Option { return func(l *Locker) { l.maxHold = d } }

// New returns a Locker that keeps its locks on a majority of the nodes, which are independent servers: no replicas of each
// other, no nodes of one cluster. It sends nothing. It refuses nodes that are nil or that it knows to be one server.
// An odd number is best: one node more than that makes a majority larger and survives no failure more.
func New(nodes []redis.UniversalClient, opts ...Option) (*Locker, error) {
	l := &Locker{
		nodes: slices.Clone(nodes), quorum: len(nodes)/2 + 1,
		minWait: 10 * time.Millisecond, maxWait: 500 * time.Millisecond,
	}
	for _, opt := range opts {
		opt(l)
	}
	if len(nodes) == 0 {
		return nil, errors.New("lock: no Redis nodes")
	}
	seen := map[string]int{}
	for i, node := range nodes {
		if v := reflect.ValueOf(node); node == nil || v.Kind() == reflect.Pointer && v.IsNil() {
			return nil, fmt.Errorf("lock: node %d is nil", i+1)
		}
		at := server(node)
		if first, twice := seen[at]; twice {
			return nil, fmt.Errorf("lock: nodes %d and %d are the same server, %s: it would vote twice", first, i+1, at)
		}
		seen[at] = i + 1
	}
	if len(nodes)%2 == 0 {
		slog.Warn("lock: an even number of nodes survives no more failures than one node less", "nodes", len(nodes))
	}
	return l, nil
}

// server names the server of a client, so that two spellings of one address are equal. Two host names of one server are
// not seen through: that would take a request.
func server(node redis.UniversalClient) string {
	client, ok := node.(*redis.Client)
	if !ok {
		return fmt.Sprintf("%p", node)
	}
	o := client.Options()
	host, port, err := net.SplitHostPort(o.Addr)
	switch {
	case o.Network == "unix":
		return o.Addr
	case err != nil: // a client that asks Sentinels for its server has no address
		return fmt.Sprintf("%p", node)
	}
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	if ip := net.ParseIP(host); host == "" || host == "localhost" || ip.Equal(net.IPv6loopback) {
		host = "127.0.0.1"
	} else if ip != nil {
		host = ip.String()
	}
	return net.JoinHostPort(host, port)
}

// Lock is one acquisition. Its methods are safe for concurrent use.
type Lock struct {
	locker     *Locker
	key, token string
	lease      *lease

	turn     chan struct{} // one release at a time, and what it guards:
	released bool          // a definite answer to an Unlock has come
	answer   error
	told     atomic.Bool // a caller has got the answer
}

// lease is how long a Lock may count on its key: what the renewals keep alive, and what ends when it can't.
type lease struct {
	locker     *Locker
	key, token string

	ctx  context.Context // ends when the lease does
	end  context.CancelCauseFunc
	turn chan struct{} // one renewal or Extend at a time, so that the server sees them in our order

	holdEnd time.Time // the lease is not renewed beyond this

	mu      sync.Mutex    // guards all below, and the votes
	votes   []*vote       // one for each node
	ttl     time.Duration // of the next renewal
	until   time.Time     // a majority of the keys can't expire before this
	expiry  *time.Timer   // ends ctx at until, even while a renewal hangs
	renewal *time.Timer   // sends the next renewal,
	next    time.Time     // then
	trouble error         // why the last renewal failed
}

// vote is what a lock has at one node.
type vote struct {
	node  redis.UniversalClient
	turn  chan struct{} // one request at a time, until go-redis is done with it: the node sees them in our order
	until time.Time     // the node's key can't expire before this; zero if the node has not granted it
	ttl   time.Duration // the shortest that it was asked for since it last said yes
	late  time.Duration // the shortest ttl of a request that may still reach the node
	left  time.Duration // how long the node's other holder has left, or 0
	lost  error         // the node's key is gone, or another's

	clear         bool // nothing of ours has ever been there
	resent, freed bool // a release went out whose reply never came; one has succeeded
}

// answer is what a node has said to a request: nil is yes.
type answer struct {
	node int
	err  error
}

// TryLock makes one attempt to take the lock for ttl. It returns ErrNotAcquired if somebody else holds it.
func (l *Locker) TryLock(ctx context.Context, key string, ttl time.Duration) (*Lock, error) {
	if err := l.check(ctx, key, ttl); err != nil {
		return nil, err
	}
	k, _, err := l.acquire(ctx, key, ttl)
	return k, err
}

// Lock takes the lock for ttl and waits for it until ctx is done, also while nodes are too slow to answer. An error that ends
// the waiting matches the context's own error, and ErrNotAcquired if the lock was taken. A Redis error
// ends it at once. The ttl starts when the lock is acquired, not when the waiting starts.
func (l *Locker) Lock(ctx context.Context, key string, ttl time.Duration) (*Lock, error) {
	if err := l.check(ctx, key, ttl); err != nil {
		return nil, err
	}
	var contended error // remembered, because the deadline may fall inside a later attempt
	for attempt := 0; ; attempt++ {
		k, remaining, err := l.acquire(ctx, key, ttl)
		if errors.Is(err, ErrNotAcquired) || errors.Is(err, errNoAnswer) {
			if contended == nil || errors.Is(err, ErrNotAcquired) {
				contended = err
			}
			if err = l.wait(ctx, attempt, remaining); err == nil {
				continue
			}
		}
		if err != nil && contended != nil && ended(ctx) != nil {
			err = fmt.Errorf("%w: %w", contended, because(ctx, err))
		}
		return k, err
	}
}

// acquire makes one attempt on all nodes. If the lock is taken, it also says how long the keys that are in the way have left,
// or 0 if unknown.
func (l *Locker) acquire(ctx context.Context, key string, ttl time.Duration) (*Lock, time.Duration, error) {
	token, err := newToken()
	if err != nil {
		return nil, 0, err
	}
	k := &Lock{locker: l, key: key, token: token, turn: make(chan struct{}, 1)}
	h := &lease{locker: l, key: key, token: token, ttl: ttl}
	for _, node := range l.nodes {
		h.votes = append(h.votes, &vote{node: node, turn: make(chan struct{}, 1), ttl: ttl, late: forever})
	}
	k.lease = h
	sent := time.Now() // the lease is counted from here, in each attempt: no node can have started it any earlier
	// The caller may end its ctx as soon as it has the lock. The last votes count all the same.
	no := h.decide(ctx, l.timeout(ttl), h.ask(context.WithoutCancel(ctx), request{
		words:   []any{"EVAL", acquireScript, 1, redisKey(key), token, ttl.Milliseconds()},
		timeout: l.timeout(ttl),
		read:    func(v *vote, cmd *once, err error) error { return v.granted(cmd, err, h.deadline(sent, ttl)) },
	}))
	if no == nil {
		if err = h.begin(ctx, sent); err == nil {
			return k, 0, nil
		}
		no = []error{err}
	}
	k.abandon(ctx, l.timeout(ttl))
	if refused := count(no, errTaken); refused > 0 && len(no)-refused <= len(l.nodes)-l.quorum {
		return nil, h.hint(), fmt.Errorf("%w: %w", ErrNotAcquired, reasons(no))
	}
	// Requests may be still on their way. A copy that arrives after the clean-up stays: the error says so.
	return nil, 0, fmt.Errorf("lock %q: %w; the lock may stay taken for up to %v", key, because(ctx, reasons(no)), ttl)
}

// granted reads a node's answer to an acquisition.
func (v *vote) granted(cmd *once, err error, until time.Time) error {
	if err != nil {
		return err
	}
	if remaining, taken := cmd.Val().(int64); taken {
		// PTTL rounds down, and answers -1 for a key without a TTL: then nobody knows how long it will stay.
		v.left = time.Duration(remaining+1) * time.Millisecond
		v.clear = cmd.sends == 1
		return errTaken
	}
	v.until = until
	return nil
}

// hint says how long it takes until a majority may be free, or 0 if nobody knows.
func (h *lease) hint() time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	var waits []time.Duration
	for _, v := range h.votes {
		wait := v.left // 0 if the node has said yes
		if wait == 0 && v.until.IsZero() {
			wait = forever
		}
		waits = append(waits, wait)
	}
	slices.Sort(waits)
	return waits[h.locker.quorum-1] % forever
}

// abandon takes back what a failed attempt may have left at any node, as soon as its request is no longer in flight there.
// It waits, not long, for those that have said yes: the next attempt must not be refused by its own leftovers.
func (k *Lock) abandon(ctx context.Context, timeout time.Duration) {
	granted := map[int]bool{}
	k.lease.mu.Lock()
	for node, v := range k.lease.votes {
		if !v.until.IsZero() {
			granted[node] = true
		}
	}
	k.lease.mu.Unlock()
	answers, late := k.askRelease(ctx), time.After(timeout)
	for len(granted) > 0 {
		select {
		case a := <-answers:
			delete(granted, a.node)
		case <-late:
			return
		case <-ctx.Done():
			return
		}
	}
}

// request is what a lock asks of its nodes.
type request struct {
	words   []any
	timeout time.Duration
	queue   bool                                      // wait for the request before this one, if the node is still busy with that
	skip    func(v *vote) bool                        // don't ask this node
	read    func(v *vote, cmd *once, err error) error // what a node's answer means: nil is a yes
}

// ask sends a request to every node at once. Each answer goes through read and then into the channel, one for each node. An
// answer that comes after the decision is read too. A renewal does not queue: a node that hangs must not pile them up.
func (h *lease) ask(ctx context.Context, r request) <-chan answer {
	answers := make(chan answer, len(h.votes))
	for i, v := range h.votes {
		if !r.queue {
			select {
			case v.turn <- struct{}{}: // now, and not on the goroutine, which a clean-up could overtake
			default:
				answers <- answer{i, errors.New("it has not answered the request before")}
				continue
			}
		}
		go func() { answers <- answer{i, h.askNode(ctx, r, v)} }()
	}
	return answers
}

func (h *lease) askNode(ctx context.Context, r request, v *vote) (err error) {
	if r.queue {
		v.turn <- struct{}{}
	}
	defer func() { <-v.turn }()
	cmd := &once{Cmd: redis.NewCmd(ctx, r.words...)}
	h.mu.Lock()
	skip := r.skip != nil && r.skip(v)
	h.mu.Unlock()
	if !skip {
		err = send(ctx, r.timeout, v.node, cmd)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return r.read(v, cmd, err)
}

// decide counts the answers until a majority has said yes, and returns nil, or until it can't any more, and returns the
// reasons. A node that has not answered in time has not said yes.
func (h *lease) decide(ctx context.Context, timeout time.Duration, answers <-chan answer) (no []error) {
	late := time.NewTimer(timeout)
	defer late.Stop()
	heard := make([]bool, len(h.votes))
	for yes := 0; yes < h.locker.quorum; {
		var missing error
		select {
		case a := <-answers:
			heard[a.node] = true
			if a.err == nil {
				yes++
			} else if no = append(no, reason(a.node, a.err)); len(no) > len(h.votes)-h.locker.quorum {
				return no
			}
			continue
		case <-late.C:
			missing = fmt.Errorf("%w within %v", errNoAnswer, timeout)
		case <-ctx.Done():
			missing = ctx.Err()
		}
		for node, known := range heard {
			if !known {
				no = append(no, reason(node, missing))
			}
		}
		return no
	}
	return nil
}

// reason is an error, and at which node.
func reason(node int, err error) error { return fmt.Errorf("node %d: %w", node+1, err) }

// begin starts the lease: its deadline, its context, its timers. The caller's ctx bounded the waiting; the lease takes
// only its values.
func (h *lease) begin(ctx context.Context, sent time.Time) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.holdEnd = sent.Add(forever)
	if h.locker.maxHold > 0 {
		h.holdEnd = sent.Add(h.locker.maxHold)
	}
	h.until = h.sure()
	if !ahead(h.until) {
		return fmt.Errorf("%w before the lease was over", errNoAnswer)
	}
	h.ctx, h.end = context.WithCancelCause(context.WithoutCancel(ctx))
	h.turn = make(chan struct{}, 1)
	h.expiry = time.AfterFunc(time.Until(h.until), h.expire)
	h.next = sent.Add(h.locker.interval(h.ttl))
	h.renewal = time.AfterFunc(time.Until(h.next), func() { _ = h.renew(h.ctx, 0) })
	return nil
}

// deadline says until when a request that was sent at sent, and succeeded, keeps a node's key. The margin is for two clocks
// that don't run equally fast, and for the time it takes to stop working.
func (h *lease) deadline(sent time.Time, ttl time.Duration) time.Time {
	ttl = ttl.Truncate(time.Millisecond)
	return sent.Add(ttl - margin(ttl))
}

// sure says until when a majority of the nodes is sure to have the key. This is the validity of the lease.
func (h *lease) sure() time.Time {
	var ends []time.Time
	for _, v := range h.votes {
		ends = append(ends, v.until)
	}
	slices.SortFunc(ends, func(a, b time.Time) int { return b.Compare(a) })
	return ends[h.locker.quorum-1]
}

// gone says why a majority can't have the key any more, and nil if it can.
func (h *lease) gone() error {
	var lost []error
	for _, v := range h.votes {
		lost = append(lost, v.lost)
	}
	return h.loss(lost)
}

// loss is how the lock was lost if so many nodes say that they don't have it, and nil if a majority still may.
func (h *lease) loss(no []error) error {
	lost := count(no, ErrNotHeld)
	switch {
	case lost <= len(h.votes)-h.locker.quorum:
		return nil
	case 2*count(no, ErrStolen) > lost:
		return ErrStolen
	default:
		return ErrExpired
	}
}

// renew sends a renewal, or an Extend, when it is its turn, and says when the next renewal comes.
func (h *lease) renew(ctx context.Context, ttl time.Duration) error {
	select {
	case h.turn <- struct{}{}:
		defer func() { <-h.turn }()
	case <-ctx.Done():
		return fmt.Errorf("extend %q: %w", h.key, ctx.Err())
	}
	sent := time.Now()
	err := h.extend(ctx, ttl)
	h.plan(sent, err)
	return err
}

// plan sets the time of the next renewal, after one that began at sent. An error is not a loss: the lease runs on, so it tries
// again, sooner as the end comes closer. Not at once: a server that has no time for ten thousand leases would never get any.
func (h *lease) plan(sent time.Time, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	shortest := h.ttl
	for _, v := range h.votes {
		switch { // a node that may have the key may have missed the last request
		case time.Now().Before(v.until):
			shortest = min(shortest, v.ttl, v.late)
		case v.until.IsZero():
			shortest = min(shortest, v.ttl)
		}
	}
	every := h.locker.interval(shortest)
	pause := max(every/10, every-time.Since(sent)) // the lease counts from the request, too
	if err != nil {
		pause = min(every, max(margin(min(every, time.Minute)), time.Until(h.until)/3))
		if due := time.Until(h.next); due > 0 {
			pause = min(pause, due) // an Extend that fails puts nothing off
		}
	}
	if h.ctx.Err() == nil {
		h.next = time.Now().Add(pause)
		h.renewal.Reset(pause)
	}
}

// Extend makes the lease last for ttl from now, which may be shorter than before; later renewals use the same ttl. It
// returns ErrNotHeld if the lease is lost, and a Redis error if the outcome is unknown. It never
// leaves a lease that counts as longer than it is: a shorter ttl counts at once, a longer one when it has succeeded. Until says
// what has come of it: less than ttl if the longest hold ends before, or if the outcome of a shorter request is unknown.
func (k *Lock) Extend(ctx context.Context, ttl time.Duration) error {
	if k == nil || k.locker == nil {
		return ErrNotHeld
	}
	err := k.locker.check(ctx, k.key, ttl)
	if err == nil {
		err = k.lease.renew(ctx, ttl)
	}
	if why := context.Cause(k.Context()); why != nil { // ctx may be the lease's own, which says less
		if !errors.Is(why, ErrNotHeld) {
			why = ErrNotHeld
		}
		err = fmt.Errorf("extend %q: %w", k.key, why)
	}
	return err
}

// extend sends one compare-and-PEXPIRE to all nodes, with the ttl of the last one if ttl is 0. It gives up when the lease ends: an Unlock
// must not wait for it.
func (h *lease) extend(ctx context.Context, ttl time.Duration) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(h.ctx, cancel)()
	sent := time.Now()
	h.mu.Lock()
	if h.ctx.Err() != nil {
		h.mu.Unlock()
		return ErrNotHeld
	}
	var patience time.Duration
	if ttl == 0 { // a renewal has time, and one that is given up has to be sent again
		ttl, patience = h.ttl, time.Until(h.until)/3
	}
	wanted := ttl
	h.ttl = min(h.ttl, wanted)             // a longer one counts once it has succeeded
	ttl = min(wanted, h.holdEnd.Sub(sent)) // the key ends with the hold
	for _, v := range h.votes {
		v.until = earlier(v.until, h.deadline(sent, ttl)) // a shorter lease is shorter now, whatever comes back
		v.ttl = min(v.ttl, wanted)                        // the node may get this one, and miss the next
	}
	h.lasts(h.sure())
	h.mu.Unlock()
	timeout := max(h.locker.timeout(ttl), patience)
	no := h.decide(ctx, timeout, h.ask(h.ctx, request{
		words:   []any{"EVAL", extendScript, 1, redisKey(h.key), h.token, ttl.Milliseconds()},
		timeout: timeout,
		read: func(v *vote, cmd *once, err error) error {
			if err = h.extended(v, cmd, err, sent, ttl); err == nil || v.until.IsZero() { // it has the key now, or has never had one
				v.ttl = wanted
			}
			return err
		},
	}))
	h.mu.Lock()
	defer h.mu.Unlock()
	h.trouble = reasons(no)
	lost := h.gone()
	switch {
	case h.ctx.Err() != nil:
		return ErrNotHeld // its end came first, and the holder knows
	case lost != nil:
		h.lose(lost)
		return ErrNotHeld
	case no != nil:
		return fmt.Errorf("extend %q: %w", h.key, because(ctx, h.trouble))
	}
	h.ttl = wanted
	return nil
}

// extended reads a node's answer to an extension, also one that comes late.
func (h *lease) extended(v *vote, cmd *once, err error, sent time.Time, ttl time.Duration) error {
	if err != nil && !answered(err) || cmd.sends > 1 {
		v.late = min(v.late, ttl) // a copy may reach the node yet, even after a later request
	}
	switch done, _ := cmd.Int(); {
	case err != nil:
		return err
	case done == 1:
		v.until, v.lost = h.deadline(sent, min(ttl, v.late)), nil // a late grant may have brought it back
	case done == 0:
		v.until, v.lost = time.Now(), ErrExpired
	default:
		v.until, v.lost = time.Now(), ErrStolen
	}
	if v.lost != nil && !h.sure().After(time.Now()) {
		h.trouble = v.lost // the lease ends of it, maybe before the renewal is decided
	}
	if h.ctx.Err() == nil {
		h.lasts(h.sure())
	}
	return v.lost
}

// lasts sets the deadline.
func (h *lease) lasts(until time.Time) {
	h.until = until
	h.expiry.Reset(time.Until(until))
}

// expire ends the lease at its deadline. A timer that fires although the deadline has moved finds that out here.
func (h *lease) expire() {
	h.mu.Lock()
	defer h.mu.Unlock()
	lost := h.gone()
	switch {
	case time.Now().Before(h.until):
	case lost != nil:
		h.lose(lost)
	case h.until.Add(2 * margin(h.ttl)).After(h.holdEnd):
		h.lose(fmt.Errorf("held for the longest time allowed, %v", h.locker.maxHold))
	case h.trouble == nil:
		h.lose(errors.New("not renewed in time, though no request has failed: this process may have stood still"))
	default:
		h.lose(fmt.Errorf("not renewed in time: %v", h.trouble))
	}
}

// lose tells the holder. It is final: a renewal that succeeds after this changes nothing, and the lease lasts no longer.
func (h *lease) lose(why error) {
	h.until = earlier(h.until, time.Now())
	h.end(fmt.Errorf("%w: %w", ErrLockLost, why))
	h.expiry.Stop()
	h.renewal.Stop()
}

// stop returns when nobody renews or extends the lease any more, and nobody will. What is still in flight comes before the release,
// or finds the key gone.
func (h *lease) stop() {
	h.turn <- struct{}{}
	h.mu.Lock() // whoever is about to set a timer does it first, or sees that the lease has ended
	h.expiry.Stop()
	h.renewal.Stop()
	h.mu.Unlock()
	<-h.turn
}

// Unlock frees the lock, after it has ended the renewal. It returns nil if this acquisition owned the key until now,
// ErrExpired or ErrStolen if it no longer did, and a Redis or context error if the outcome is unknown: then it may be
// called again. It works on a ctx that is done, for "defer k.Unlock(ctx)", within two seconds of its own; if ctx ends
// meanwhile, Unlock returns soon and the request goes on: the next call says how it ended. Once a call has returned nil
// or ErrNotHeld, each further one, like a call on a Lock that is nil or zero, returns ErrNotHeld and sends nothing.
func (k *Lock) Unlock(ctx context.Context) error {
	if k == nil || k.locker == nil {
		return ErrNotHeld
	}
	k.lease.end(nil)
	k.lease.stop() // a renewal that came after the release would find nothing, or hide what the release finds
	done := make(chan error, 2)
	go func() { done <- k.free(ctx) }()
	if ctx.Err() == nil { // a ctx that has ended before says nothing about how long this may take
		defer context.AfterFunc(ctx, func() {
			time.Sleep(unlockGrace) // the answer is worth a moment's wait
			done <- fmt.Errorf("unlock %q: outcome unknown: %w", k.key, ctx.Err())
		})()
	}
	return k.tell(<-done)
}

// free releases the key, whatever becomes of ctx.
func (k *Lock) free(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unlockBudget)
	defer cancel()
	select {
	case k.turn <- struct{}{}:
		defer func() { <-k.turn }()
	case <-ctx.Done():
		return fmt.Errorf("unlock %q: %w", k.key, ctx.Err())
	}
	if k.released {
		return k.answer
	}
	err := k.release(ctx)
	k.released, k.answer = definite(err), err
	return err
}

// tell gives a definite answer to one caller: the first that is still there when it comes. Others are too late.
func (k *Lock) tell(err error) error {
	if definite(err) && k.told.Swap(true) {
		return ErrNotHeld
	}
	return err
}

func definite(err error) bool { return err == nil || errors.Is(err, ErrNotHeld) }

// release sends one compare-and-delete to all nodes that may have the key, also to those that have said nothing: their grant may be late.
func (k *Lock) release(ctx context.Context) error {
	no := k.lease.decide(ctx, forever, k.askRelease(ctx)) // ctx bounds it
	if lost := k.lease.loss(no); no == nil || lost != nil {
		return lost
	}
	return fmt.Errorf("unlock %q: %w", k.key, because(ctx, reasons(no)))
}

// askRelease goes on when ctx has ended, and waits at each node for the request that is in flight there.
func (k *Lock) askRelease(ctx context.Context) <-chan answer {
	return k.lease.ask(context.WithoutCancel(ctx), request{
		words:   []any{"EVAL", releaseScript, 1, redisKey(k.key), k.token},
		timeout: unlockBudget,
		queue:   true,
		skip:    func(v *vote) bool { return v.clear || v.freed },
		read:    (*vote).released,
	})
}

// released reads a node's answer to a release.
func (v *vote) released(cmd *once, err error) error {
	v.resent = v.resent || err != nil && !answered(err) || cmd.sends > 1
	deleted, _ := cmd.Int()
	switch {
	case err != nil:
	case v.clear: // it was not asked
		if err = v.lost; err == nil { // what a renewal has found there, or else it was another's from the start
			err = ErrStolen
		}
	case v.freed: // nor was it now
	case deleted == 1, v.resent && ahead(v.until): // the key could not expire yet: it was our own first copy that deleted it
		v.freed = true
	case deleted == 0:
		err = ErrExpired
	default:
		err = ErrStolen
	}
	return err
}

// Key returns the name of the resource, as the caller gave it.
func (k *Lock) Key() string { return k.key }

// Token returns the random value that marks the key as this acquisition's.
func (k *Lock) Token() string { return k.token }

// Until returns when the lease ends, by this process's clock, unless it is renewed before. The key lives longer than that,
// unless Unlock has freed it.
func (k *Lock) Until() time.Time {
	k.lease.mu.Lock()
	defer k.lease.mu.Unlock()
	return k.lease.until
}

// Context ends when the lease does: with a cause that matches ErrLockLost if the lease is lost or can't be guaranteed any
// longer, and with context.Canceled after Unlock. Work under the lock should run under this context. It has
// the values of the ctx with which the lock was acquired, and neither its deadline nor its cancellation.
func (k *Lock) Context() context.Context { return k.lease.ctx }

// Do runs fn while it holds the lock, and unlocks when fn returns, panics or calls runtime.Goexit. The context of fn
// has the values of ctx, and ends with ctx or with the lease, for the cause of whichever is first. Do returns fn's error
// and Unlock's, joined, and ErrLockLost if fn's context told it so: a loss that only Unlock finds is ErrNotHeld.
func (l *Locker) Do(ctx context.Context, key string, ttl time.Duration, fn func(context.Context) error) (err error) {
	k, err := l.Lock(ctx, key, ttl)
	if err != nil {
		return err
	}
	work, end := context.WithCancelCause(ctx)
	context.AfterFunc(k.Context(), func() { end(context.Cause(k.Context())) })
	defer func() { err = errors.Join(err, context.Cause(k.Context()), k.Unlock(ctx)) }()
	defer end(nil) // before the key is free: fn may have left somebody at work
	return fn(work)
}

// once is a command that go-redis sends at most once: its own resending would eat the time that a renewal has, and
// we could not tell our own first copy from a lease that had ended. We count instead.
type once struct {
	*redis.Cmd
	sends int
}

// NoRetry switches go-redis' own resending off.
func (*once) NoRetry() bool { return true }

var _ = (*redis.Cmd).NoRetry // go-redis before v9.19 doesn't ask for it, and must not compile here

// mostSends is how often a command is sent while its connection breaks, as often as go-redis does by default.
const mostSends = 4

// send sends one command to one node, and again if the connection breaks or go-redis gives up waiting. It returns when go-redis
// does, and by default go-redis stops neither for ctx nor for the timeout once a command is in flight: nobody must wait for it.
func send(ctx context.Context, timeout time.Duration, node redis.UniversalClient, cmd *once) error {
	request, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for began := time.Now(); ; {
		cmd.sends++
		err := node.Process(request, cmd)
		if err == nil || answered(err) {
			return err
		}
		if cmd.sends == mostSends || ended(request) != nil {
			var slow net.Error // the request's deadline, or go-redis' own for reading; the caller's is another matter
			if ended(ctx) == nil && errors.As(err, &slow) && slow.Timeout() {
				err = fmt.Errorf("%w within %v", errNoAnswer, min(timeout, time.Since(began).Round(time.Millisecond)))
			}
			return err
		}
	}
}

// What a node may say, or not.
var (
	errTaken    = errors.New("taken")
	errNoAnswer = errors.New("no answer")
)

// count says how many errors are the target.
func count(all []error, target error) (n int) {
	for _, err := range all {
		if errors.Is(err, target) {
			n++
		}
	}
	return n
}

// reasons makes one error of all. That a node has answered "taken" or "not held" is told, but can't be matched: it is not the
// verdict of the majority.
func reasons(no []error) (all error) {
	for _, err := range no {
		if errors.Is(err, ErrNotHeld) {
			err = errors.New(err.Error())
		}
		if all == nil {
			all = err
		} else {
			all = fmt.Errorf("%w; %w", all, err)
		}
	}
	return all
}

// answered reports whether err is the server's answer. Otherwise the request may or may not have been executed.
func answered(err error) bool {
	var answer redis.Error
	return errors.As(err, &answer)
}

// because adds the context's error to err, which is often just "i/o timeout".
func because(ctx context.Context, err error) error {
	why := ended(ctx)
	if why == nil || errors.Is(err, why) {
		return err
	}
	return fmt.Errorf("%w: %w", why, err)
}

// ended is ctx.Err(), except that a socket may notice the deadline a moment before ctx does.
func ended(ctx context.Context) error {
	if deadline, ok := ctx.Deadline(); ok && !time.Now().Before(deadline) {
		return context.DeadlineExceeded
	}
	return ctx.Err()
}

// ahead reports whether a moment is still to come, by both of the machine's clocks: the monotonic one stands still while it sleeps.
func ahead(moment time.Time) bool {
	now := time.Now()
	return now.Before(moment) && now.Round(0).Before(moment.Round(0))
}

// redisKey is where the lock of a resource is kept.
func redisKey(key string) string { return "lock:" + key }

// newToken returns 128 random bits: no two acquisitions share a token.
func newToken() (string, error) {
	var b [16]byte
	if _, err := io.ReadFull(rand.Reader, b[:]); err != nil { // rand.Read would end the process instead
		return "", fmt.Errorf("lock token: %w", err)
	}
	return hex.EncodeToString(b[:]), nil
}

// interval is the time between renewals of a lease.
func (l *Locker) interval(ttl time.Duration) time.Duration {
	if l.renewEvery != 0 {
		return l.renewEvery
	}
	return ttl / 3
}

// timeout is how long a request may take.
func (l *Locker) timeout(ttl time.Duration) time.Duration {
	if l.requestTimeout != 0 {
		return l.requestTimeout
	}
	return min(50*time.Millisecond, max(5*time.Millisecond, ttl/20))
}

// forever is longer than any lease.
const forever = 100 * 365 * 24 * time.Hour

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

// margin is how long before the key the lease ends: one percent for clocks that drift, and two milliseconds.
func margin(ttl time.Duration) time.Duration { return ttl/100 + 2*time.Millisecond }

// check refuses what cannot work, before anything is sent.
func (l *Locker) check(ctx context.Context, key string, ttl time.Duration) error {
	if l == nil || len(l.nodes) == 0 {
		return errors.New("lock: no Redis nodes")
	}
	switch {
	case key == "":
		return errors.New("lock: the key is empty")
	case ttl < time.Millisecond:
		return fmt.Errorf("lock %q: a ttl of %v is shorter than a millisecond", key, ttl)
	case min(l.interval(ttl), l.timeout(ttl)) <= 0 || max(l.interval(ttl), l.timeout(ttl)) > ttl ||
		l.interval(ttl)+l.timeout(ttl)+margin(ttl) > ttl:
		return fmt.Errorf("lock %q: a ttl of %v is too short to renew it every %v with requests of up to %v: "+
			"both and a margin of %v have to fit into it", key, ttl, l.interval(ttl), l.timeout(ttl), margin(ttl))
	case l.maxHold < 0 || l.maxHold > 0 && l.maxHold < ttl:
		return fmt.Errorf("lock %q: a ttl of %v is longer than the longest hold of %v", key, ttl, l.maxHold)
	case l.minWait <= 0 || l.maxWait < l.minWait:
		return fmt.Errorf("lock: a back-off from %v to %v does not work", l.minWait, l.maxWait)
	}
	return ctx.Err()
}

// wait pauses before the next attempt. The pause doubles up to the cap and is random, so that many waiters
// spread out, and it ends soon after the key can expire.
func (l *Locker) wait(ctx context.Context, attempt int, remaining time.Duration) error {
	pause := l.maxWait
	if l.minWait <= pause>>attempt { // a product that is too large would be negative
		pause = l.minWait << attempt
	}
	pause = pause/2 + mathrand.N(pause/2+1)
	if remaining > 0 {
		pause = min(pause, remaining+mathrand.N(l.minWait))
	}
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ended(ctx) // also if both have come
}
