package spotthebug

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

const ttl = 30 * time.Second

var (
	errBusy    = errors.New("lock is held by another client")
	errExpired = errors.New("lock has expired")
	errStolen  = errors.New("lock belongs to another acquisition")
	errLost    = errors.New("lock lost")
)

const releaseScript = `-- release: 1 deleted, 0 no such key, -1 another token
local owner = redis.call('GET', KEYS[1])
if owner and owner ~= ARGV[1] then return -1 end
return redis.call('DEL', KEYS[1])`

const extendScript = `-- extend: 1 renewed, 0 not held
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('PEXPIRE', KEYS[1], ARGV[2])`

// setNX acquires the lock if it is free.
func setNX(ctx context.Context, rdb *redis.Client, key, token string) (bool, error) {
	err := rdb.Do(ctx, "SET", key, token, "NX", "PX", ttl.Milliseconds()).Err()
	if errors.Is(err, redis.Nil) {
		return false, nil
	}
	return err == nil, err
}

// renew resets the TTL if the token matches, and reports whether it did.
func renew(ctx context.Context, rdb *redis.Client, key, token string) (bool, error) {
	reply, err := rdb.Eval(ctx, extendScript, []string{key}, token, ttl.Milliseconds()).Int()
	return reply == 1, err
}

// newToken returns 32 hexadecimal digits, which the simulator recognises as a token.
func newToken() string {
	var b [16]byte
	_, _ = rand.Read(b[:])
	return hex.EncodeToString(b[:])
}

// rollBack releases a key even if ctx is cancelled. If that fails, the TTL removes the key.
func rollBack(ctx context.Context, rdb *redis.Client, key, token string) {
	cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), 50*time.Millisecond)
	defer cancel()
	_ = release(cleanup, rdb, key, token)
}
