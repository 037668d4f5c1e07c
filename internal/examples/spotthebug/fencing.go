package spotthebug

import (
	"context"
	"errors"
	"sync"

	"github.com/redis/go-redis/v9"
)

var errStale = errors.New("stale fencing token")

// store is the storage that the lock protects. It rejects writes with a stale fencing token.
type store struct {
	mu    sync.Mutex
	token int64
	value string
}

func (s *store) write(token int64, value string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.token != 0 && token != s.token {
		return errStale
	}
	s.token = token
	s.value = value
	return nil
}

// writeFixed rejects only lower tokens. An equal token is the same holder's next write.
func (s *store) writeFixed(token int64, value string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if token < s.token {
		return errStale
	}
	s.token = token
	s.value = value
	return nil
}

const fenceScript = `-- acquire: a fencing token above all earlier ones, or 0 if busy
local key, counter, token, ttl = KEYS[1], KEYS[2], ARGV[1], ARGV[2]
if redis.call('SET', key, token, 'NX', 'PX', ttl) then
  local fence = redis.call('INCR', counter)
  redis.call('EXPIRE', counter, 24 * 60 * 60) -- Clean up unused counters.
  return fence
end
if redis.call('GET', key) == token then return tonumber(redis.call('GET', counter) or 1) end
return 0`

// fenceScriptFixed is chapter 07's acquire script, which keeps the counter forever.
const fenceScriptFixed = `-- acquire: the counter, or 0 if busy
local key, counter, token, ttl = KEYS[1], KEYS[2], ARGV[1], ARGV[2]
if redis.call('SET', key, token, 'NX', 'PX', ttl) then return redis.call('INCR', counter) end
if redis.call('GET', key) == token then return tonumber(redis.call('GET', counter) or 1) end
return 0`

// acquireFenced runs one of the two scripts, and returns the fencing token.
func acquireFenced(ctx context.Context, rdb *redis.Client,
	script, key, token string) (int64, error) {
	keys := []string{key, "fence:{" + key + "}"}
	return rdb.Eval(ctx, script, keys, token, ttl.Milliseconds()).Int64()
}
