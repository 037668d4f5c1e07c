package main

import (
	"context"
	"strconv"

	"github.com/redis/go-redis/v9"

	failover "example.com/redislock/07-failover-demo/production"
)

const (
	initialStock = 100
	stockKey     = "stock:flash-sale"
)

// shop is the storage that the lock protects: a stock count on a separate Redis that never fails.
type shop interface {
	Read(ctx context.Context, token int64) (int, error)
	Write(ctx context.Context, stock int, token int64) error
}

func newShop(rdb *redis.Client, l lock) shop {
	if l.HasFencing {
		return fencedShop{failover.NewGuard(rdb)}
	}
	return plainShop{rdb}
}

// plainShop accepts every write.
type plainShop struct{ rdb *redis.Client }

func (s plainShop) Read(ctx context.Context, _ int64) (int, error) {
	return s.rdb.Get(ctx, stockKey).Int()
}

func (s plainShop) Write(ctx context.Context, stock int, _ int64) error {
	return s.rdb.Set(ctx, stockKey, stock, 0).Err()
}

// fencedShop rejects stale fencing tokens. Reads record their token too; otherwise a stale write
// between the next holder's read and write would succeed, and one item would be sold twice.
type fencedShop struct{ guard *failover.Guard }

func (s fencedShop) Read(ctx context.Context, token int64) (int, error) {
	text, err := s.guard.Read(ctx, stockKey, token)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(text)
}

func (s fencedShop) Write(ctx context.Context, stock int, token int64) error {
	return s.guard.Write(ctx, stockKey, strconv.Itoa(stock), token)
}
