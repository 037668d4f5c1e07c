package locks

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

var (
	errMutexLocked   = errors.New("the mutex of this server is locked")
	errMutexUnlocked = errors.New("the mutex of this server is not locked")
)

// localMutex is a sync.Mutex in one server's memory. It ignores Redis and TTLs, so it does not
// exclude other servers. It serves as both the Locker and its Lock.
type localMutex struct {
	mu  sync.Mutex
	key string
}

func openLocalMutex([]redis.UniversalClient, Options) (Locker, error) {
	return adapt(&localMutex{}), nil
}

func (m *localMutex) TryLock(_ context.Context, key string, _ time.Duration) (*localMutex, error) {
	if !m.mu.TryLock() {
		return nil, errMutexLocked
	}
	m.key = key
	return m, nil
}

func (m *localMutex) Lock(_ context.Context, key string, _ time.Duration) (*localMutex, error) {
	m.mu.Lock()
	m.key = key
	return m, nil
}

func (m *localMutex) Do(context.Context, string, time.Duration, func(context.Context) error) error {
	return errors.ErrUnsupported
}

func (m *localMutex) Unlock(context.Context) error {
	m.mu.Unlock()
	return nil
}

func (m *localMutex) Key() string { return m.key }
