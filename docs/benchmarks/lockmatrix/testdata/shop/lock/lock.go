// Package lock is the textbook lock, in a module with an old Go and an old go-redis.
package lock

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"time"

	"github.com/redis/go-redis/v9"
)

const releaseScript = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('DEL', KEYS[1])`

// Mutex is for one acquisition.
type Mutex struct {
	client     *redis.Client
	key, token string
}

func NewMutex(client *redis.Client, key string) *Mutex {
	return &Mutex{client: client, key: key}
}

// TryLock returns false if the lock is busy.
func (m *Mutex) TryLock(ctx context.Context, ttl time.Duration) (bool, error) {
	random := make([]byte, 16)
	if _, err := rand.Read(random); err != nil {
		return false, err
	}
	m.token = hex.EncodeToString(random)
	return m.client.SetNX(ctx, m.key, m.token, ttl).Result()
}

func (m *Mutex) Unlock(ctx context.Context) error {
	return m.client.Eval(ctx, releaseScript, []string{m.key}, m.token).Err()
}
