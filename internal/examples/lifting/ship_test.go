package lifting

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	lock "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/harness/pgtest"
)

// Ten clients ship the same order concurrently on PostgreSQL, and only one parcel is created.
func TestShip(t *testing.T) {
	db := pgtest.Start(t)
	_, err := db.Exec("CREATE TABLE parcels (order_id int)")
	require.NoError(t, err)
	rdb := redis.NewClient(&redis.Options{Addr: miniredis.RunT(t).Addr()})
	defer func() { require.NoError(t, rdb.Close()) }()

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var clients sync.WaitGroup
	for range 10 {
		clients.Go(func() {
			work := func(ctx context.Context) error { return ship(ctx, db) }
			_, err := withOrderLock(ctx, lock.New(rdb), work)
			assert.NoError(t, err)
		})
	}
	clients.Wait()
	var parcels int
	require.NoError(t, db.QueryRow("SELECT count(*) FROM parcels").Scan(&parcels))
	require.Equal(t, 1, parcels)
}
