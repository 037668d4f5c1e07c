package quorum

import (
	"context"
	"io"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/lockcore"
	"example.com/redislock/internal/lockcore/coretest"
)

// newTestLease returns a lease on a single node.
func newTestLease(t *testing.T) *Lease {
	_, client := coretest.StartRedis(t)
	opts := lockcore.DefaultOptions()
	opts.RequestTimeout = coretest.WaitFor
	q, err := Nodes{newNode(client)}.NewLease(opts.NewTryLockCall(coretest.Name, time.Minute))
	require.NoError(t, err)
	return q
}

// Such a node may have the key, but its rollback can delete it at any time.
func TestNodeWhoseAcquireFailedDoesNotVote(t *testing.T) {
	q := newTestLease(t)
	q.nodeLeases[0].acquireErr = io.EOF
	err := q.Vote(t.Context(), func(context.Context, *lockcore.Lease) error { return nil })
	assert.ErrorIs(t, err, io.EOF)
}

func TestQuorumThatIsReachedAfterACancellationFails(t *testing.T) {
	q := newTestLease(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	q.Confirm = func(context.Context) error {
		cancel()
		return nil
	}
	assert.ErrorIs(t, q.Acquire(ctx), context.Canceled)
}

// A slow node can change the validity just before the watchdog starts.
func TestWatchReportsTheCurrentValidity(t *testing.T) {
	q := newTestLease(t)
	require.NoError(t, q.Acquire(t.Context()))
	var reported lockcore.Validity
	q.Watch(func(v lockcore.Validity) { reported = v })
	assert.Equal(t, time.Minute, reported.TTL)
}

func TestUnixSocketIsRecognisedTwice(t *testing.T) {
	connect := func(path string) redis.UniversalClient {
		rdb := redis.NewClient(&redis.Options{Network: "unix", Addr: path})
		t.Cleanup(func() { _ = rdb.Close() })
		return rdb
	}
	assert.Error(t, validateClients([]redis.UniversalClient{connect("/a"), connect("/a")}))
	assert.NoError(t, validateClients([]redis.UniversalClient{connect("/a"), connect("/b")}))
}
