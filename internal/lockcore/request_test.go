package lockcore

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
)

// stalledCluster behaves like a ClusterClient that cannot load its topology: commands fail, and
// PoolStats blocks while it tries to load it again.
type stalledCluster struct {
	redis.UniversalClient
	unblock <-chan struct{}
}

func (stalledCluster) Process(context.Context, redis.Cmder) error { return io.EOF }

func (c stalledCluster) PoolStats() *redis.PoolStats {
	<-c.unblock
	return &redis.PoolStats{}
}

func TestRequestReturnsWhilePoolStatsBlocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		req := NewRequest(stalledCluster{unblock: t.Context().Done()}, acquireScript, nil)
		_, err := req.Send(ctx)
		assert.ErrorIs(t, err, context.DeadlineExceeded)
	})
}

func TestRequestWithADoneContextIsNotSent(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	req := NewRequest(fakeClient{process: func(*noRetryCmd) error { return nil }}, "script", nil)
	_, _ = req.Send(ctx)
	assert.Zero(t, req.SentAt)
}
