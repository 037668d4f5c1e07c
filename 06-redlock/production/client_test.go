package redlock

import (
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	"example.com/redislock/docs/production"
)

// A copy of this package cannot import the recommended settings, so Config repeats them.
func TestConfigHasTheRecommendedSettings(t *testing.T) {
	opts := &redis.Options{Addr: "127.0.0.1:6379"}
	production.ConfigureRedlockNode(opts)
	recommended, ours := redis.NewClient(opts), Config{}.newClient(opts.Addr, "")
	defer recommended.Close()
	defer ours.Close()

	want, got := recommended.Options(), ours.Options()
	assert.Equal(t, want.DialerRetries, got.DialerRetries)
	assert.Equal(t, want.DialTimeout, got.DialTimeout)
	assert.Equal(t, want.ContextTimeoutEnabled, got.ContextTimeoutEnabled)
	assert.GreaterOrEqual(t, got.ReadTimeout, want.ReadTimeout)
}

func TestConfiguredNodeReadsForWholeRequestTimeout(t *testing.T) {
	rdb := Config{RequestTimeout: Duration(time.Hour)}.newClient("127.0.0.1:1", "")
	assert.Equal(t, time.Hour, rdb.Options().ReadTimeout)
	assert.NoError(t, rdb.Close())
}
