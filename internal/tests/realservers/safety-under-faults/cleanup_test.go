package safety_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
)

// cleanupTime is how long a production lock's key may outlast Unlock or a failed acquire. The
// slowest cleanup takes about 4 s, and the rest allows for a busy machine.
const cleanupTime = 7 * time.Second

// A scenario injects a fault into a probe's call of Unlock or TryLock, and checks the cleanup.
type scenario func(*probe) error

// probe is a client with its own links and lock name, so that a fault hits the intended command.
type probe struct {
	ctx            context.Context
	locker         locks.Locker
	nodes          []redis.UniversalClient // the locker's
	network        network
	admins         []*redis.Client // one for each primary
	name           string
	acquireTimeout time.Duration
}

// verifyCleanup runs each scenario with each production lock, while the workloads continue.
func (all workloads) verifyCleanup(topo *topology, scenarios map[string]scenario) {
	var wg sync.WaitGroup
	for _, w := range all {
		if w.chapter.IsSmall {
			continue // It leaves the key to expire.
		}
		for name, run := range scenarios {
			wg.Go(func() { assert.NoError(w.t, run(w.newProbe(topo)), "%s, %s", w.name, name) })
		}
	}
	wg.Wait()
}

func (w *workload) newProbe(topo *topology) *probe {
	spec := w.spec(recommended, workerUser)
	spec.network = topo.newNetwork(w.t)
	nodes := topo.newNodes(w.t, spec)
	p := &probe{
		ctx:            w.t.Context(),
		locker:         w.chapter.New(locks.Options{}, nodes...),
		nodes:          nodes,
		network:        spec.network,
		name:           w.name + ":" + rand.Text(),
		acquireTimeout: waitTimeout,
	}
	for _, s := range topo.primaries {
		p.admins = append(p.admins, s.Client(w.t))
	}
	return p
}

func (p *probe) key() string { return "lock:" + p.name }

func (p *probe) eachLink(inject func(*redistest.Link)) {
	for _, link := range p.network {
		inject(link)
	}
}

// unlockAfter acquires the lock on every node, injects the fault, and calls Unlock once.
func (p *probe) unlockAfter(inject func()) error {
	// Connect first, because on a busy machine that can outlast the lock's request timeout.
	for _, node := range p.nodes {
		if err := node.Eval(p.ctx, "return 1", nil).Err(); err != nil {
			return fmt.Errorf("connect: %w", err)
		}
	}
	lock, err := p.locker.TryLock(p.ctx, p.name, endlessTTL)
	if err != nil {
		return err
	}
	onAllNodes := p.awaitKeys(len(p.admins), cleanupTime)
	inject()
	_ = lock.Unlock(p.ctx) // It may report the fault.
	if !onAllNodes {
		return errors.New("a node did not grant the lock")
	}
	return p.awaitCleanup()
}

// failToAcquire opens the connections, injects the fault, and expects TryLock to fail.
func (p *probe) failToAcquire(inject func()) error {
	if err := p.unlockAfter(func() {}); err != nil {
		return err
	}
	inject()
	ctx, cancel := context.WithTimeout(p.ctx, p.acquireTimeout)
	defer cancel()
	if lock, err := p.locker.TryLock(ctx, p.name, endlessTTL); err == nil {
		_ = lock.Unlock(p.ctx)
		return errors.New("the acquire did not fail")
	}
	return p.awaitCleanup()
}

func (p *probe) awaitCleanup() error {
	if !p.awaitKeys(0, cleanupTime) {
		return fmt.Errorf("the key is still there after %v", cleanupTime)
	}
	return nil
}

// awaitKeys reports whether the key comes to exist on exactly n nodes. The replies to the probe may
// still be on their way then, so it requires the same result twice.
func (p *probe) awaitKeys(n int, timeout time.Duration) bool {
	matched := false
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); time.Sleep(pollInterval) {
		keys, err := p.countKeys()
		matches := err == nil && keys == n
		if matches && matched {
			return true
		}
		matched = matches
	}
	return false
}

func (p *probe) countKeys() (int, error) {
	keys := 0
	for _, admin := range p.admins {
		exists, err := admin.Exists(p.ctx, p.key()).Result()
		if err != nil {
			return 0, err
		}
		keys += int(exists)
	}
	return keys, nil
}
