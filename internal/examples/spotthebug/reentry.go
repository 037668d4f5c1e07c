package spotthebug

import (
	"context"
	"sync"

	"github.com/redis/go-redis/v9"
)

// manager provides reentrant locks: the holder of a key can acquire it again.
type manager struct {
	rdb  *redis.Client
	mu   sync.Mutex
	held map[string]*hold
}

type hold struct {
	id    string
	depth int
}

func (m *manager) tryLock(ctx context.Context, key string) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	id := newToken()
	if h := m.held[key]; h != nil && h.id == id {
		h.depth++
		return true, nil
	}
	ok, err := setNX(ctx, m.rdb, key, id)
	if ok {
		m.held[key] = &hold{id: id, depth: 1}
	}
	return ok, err
}

// tryLockAs identifies the caller by an owner ID, which is generated once and passed down.
func (m *manager) tryLockAs(ctx context.Context, key, owner string) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if h := m.held[key]; h != nil && h.id == owner {
		h.depth++
		return true, nil
	}
	ok, err := setNX(ctx, m.rdb, key, owner)
	if ok {
		m.held[key] = &hold{id: owner, depth: 1}
	}
	return ok, err
}

// tryLockFixed verifies and renews the lease in Redis on every reentry.
func (m *manager) tryLockFixed(ctx context.Context, key, owner string) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if h := m.held[key]; h != nil && h.id == owner {
		held, err := renew(ctx, m.rdb, key, owner)
		if err != nil {
			return false, err
		}
		if !held {
			return false, errLost // Acquiring again would hide the gap from the outer call.
		}
		h.depth++
		return true, nil
	}
	ok, err := setNX(ctx, m.rdb, key, owner)
	if ok {
		m.held[key] = &hold{id: owner, depth: 1}
	}
	return ok, err
}
