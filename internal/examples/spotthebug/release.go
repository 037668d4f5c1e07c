package spotthebug

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/redis/go-redis/v9"
)

// tryRelease releases the lock and reports whether it succeeded.
func tryRelease(ctx context.Context, rdb *redis.Client, key, token string) bool {
	deleted, err := rdb.Eval(ctx, releaseScript, []string{key}, token).Int()
	if err != nil {
		log.Printf("release: %v", err)
		return false
	}
	return deleted == 1
}

// release returns nil if the lock was held until now, and otherwise the reason.
func release(ctx context.Context, rdb *redis.Client, key, token string) error {
	deleted, err := rdb.Eval(ctx, releaseScript, []string{key}, token).Int()
	switch {
	case err != nil:
		return fmt.Errorf("release, outcome unknown: %w", err)
	case deleted == 0:
		return errExpired
	case deleted < 0:
		return errStolen
	}
	return nil
}

// mutex locks one resource. The service creates it once and shares it between requests.
type mutex struct {
	rdb     *redis.Client
	key, id string
}

func newMutex(rdb *redis.Client, key string) *mutex {
	return &mutex{rdb: rdb, key: key, id: newToken()}
}

func (m *mutex) tryLock(ctx context.Context) (bool, error) { return setNX(ctx, m.rdb, m.key, m.id) }

func (m *mutex) unlock(ctx context.Context) error { return release(ctx, m.rdb, m.key, m.id) }

// acquisition is a held lock with its own token.
type acquisition struct {
	rdb        *redis.Client
	key, token string
}

func acquire(ctx context.Context, rdb *redis.Client, key string) (*acquisition, error) {
	a := &acquisition{rdb: rdb, key: key, token: newToken()}
	ok, err := setNX(ctx, rdb, key, a.token)
	switch {
	case err != nil:
		return nil, err
	case !ok:
		return nil, errBusy
	}
	return a, nil
}

func (a *acquisition) unlock(ctx context.Context) error {
	return release(ctx, a.rdb, a.key, a.token)
}

// handle serves one request under the lock.
func handle(ctx context.Context, rdb *redis.Client, key string,
	work func(context.Context) error) error {
	lock, err := acquire(ctx, rdb, key)
	if err != nil {
		return err
	}
	defer lock.unlock(ctx)
	return work(ctx)
}

// handleFixed releases the lock even if the request is cancelled.
func handleFixed(ctx context.Context, rdb *redis.Client, key string,
	work func(context.Context) error) (err error) {
	lock, err := acquire(ctx, rdb, key)
	if err != nil {
		return err
	}
	defer func() {
		cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
		defer cancel()
		err = errors.Join(err, lock.unlock(cleanup))
	}()
	return work(ctx)
}
