package coretest

import (
	"context"
	"io"
	"log"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/lockcore"
)

// RunQuorum tests a lock on several nodes. The other tests give it a single node.
func (s Suite[K, L, O]) RunQuorum(t *testing.T) {
	t.Run("QuorumNeedsMoreThanHalf", s.quorumNeedsMoreThanHalf)
	t.Run("QuorumToleratesOnlyMinorityOutage", s.quorumToleratesOnlyMinorityOutage)
	t.Run("QuorumLossCancelsContext", s.quorumLossCancelsContext)
	t.Run("LateRenewalShortensItsTimeout", s.lateRenewalShortensItsTimeout)
	t.Run("NewRejectsInvalidNodes", s.newRejectsInvalidNodes)
}

func (s Suite[K, L, O]) quorumNeedsMoreThanHalf(t *testing.T) {
	defer log.SetOutput(log.Writer())
	log.SetOutput(io.Discard) // New warns about an even number of nodes.

	// Once a node is busy, an attempt waits only briefly for the last ones. On a loaded machine,
	// success can therefore take a retry.
	tests := []struct {
		nodes, busy int
		maxWait     time.Duration
		want        error
	}{
		{3, 1, WaitFor, nil},
		{3, 2, 0, lockcore.ErrNotAcquired},
		{4, 2, 0, lockcore.ErrNotAcquired},
		{5, 2, WaitFor, nil},
		{5, 3, 0, lockcore.ErrNotAcquired},
	}
	for _, tt := range tests {
		servers, clients := StartNodes(t, tt.nodes)
		for _, server := range servers[:tt.busy] {
			require.NoError(t, server.Set(Key, "another client"))
		}

		locker := s.NewQuorumLocker(t, clients, s.WithMaxWait(tt.maxWait))
		lock, err := locker.Lock(t.Context(), Name, TTL)
		assert.ErrorIs(t, err, tt.want, "%d of %d nodes busy", tt.busy, tt.nodes)
		if err == nil {
			assert.NoError(t, lock.Unlock(t.Context()))
		}
		for _, server := range servers[tt.busy:] {
			assert.Eventually(t, func() bool { return !server.Exists(Key) }, WaitFor, Tick)
		}
	}
}

func (s Suite[K, L, O]) quorumToleratesOnlyMinorityOutage(t *testing.T) {
	servers, clients := StartNodes(t, 3)
	locker := s.NewQuorumLocker(t, clients)

	servers[0].SetError("ERR unavailable")
	lock := s.mustLockRenewed(t, locker)
	assert.NoError(t, lock.Extend(t.Context(), TTL))
	assert.NoError(t, lock.Unlock(t.Context()))

	servers[1].SetError("ERR unavailable")
	_, err := locker.TryLock(t.Context(), Name, TTL)
	assert.ErrorContains(t, err, "unavailable")
	assert.NotErrorIs(t, err, lockcore.ErrNotAcquired)
}

func (s Suite[K, L, O]) quorumLossCancelsContext(t *testing.T) {
	servers, clients := StartNodes(t, 3)
	lock := s.mustLockRenewed(t, s.NewQuorumLocker(t, clients))
	AwaitKey(t, servers)

	servers[0].Del(Key)
	servers[1].Del(Key)
	assert.ErrorIs(t, lock.Extend(t.Context(), TTL), lockcore.ErrNotHeld)
	awaitDone(t, lock.Context())
	assert.ErrorIs(t, context.Cause(lock.Context()), lockcore.ErrLockLost)
}

// A lock on a single Redis rejects this interval, which leaves less than the default timeout.
func (s Suite[K, L, O]) lateRenewalShortensItsTimeout(t *testing.T) {
	_, client := StartRedis(t)
	locker := s.NewLocker(t, client, s.WithRequestTimeout(0), s.WithRenewEvery(TTL-time.Second))
	lock, err := locker.Lock(t.Context(), Name, TTL)
	require.NoError(t, err)
	assert.NoError(t, lock.Unlock(t.Context()))
}

func (s Suite[K, L, O]) newRejectsInvalidNodes(t *testing.T) {
	servers, clients := StartNodes(t, 2)
	for problem, nodes := range map[string][]redis.UniversalClient{
		"no nodes":          nil,
		"nil node":          {clients[0], clients[1], nil},
		"same server twice": {clients[0], clients[1], Connect(t, servers[0])},
	} {
		_, err := s.New(nodes)
		assert.Error(t, err, problem)
	}
}

// StartNodes is like StartRedis, for n independent servers.
func StartNodes(t *testing.T, n int) ([]*miniredis.Miniredis, []redis.UniversalClient) {
	servers := make([]*miniredis.Miniredis, n)
	clients := make([]redis.UniversalClient, n)
	for i := range n {
		servers[i], clients[i] = StartRedis(t)
	}
	return servers, clients
}

// AwaitKey waits until every server has the key. TryLock returns as soon as a majority does.
func AwaitKey(t *testing.T, servers []*miniredis.Miniredis) {
	t.Helper()
	for _, server := range servers {
		require.Eventually(t, func() bool { return server.Exists(Key) }, WaitFor, Tick)
	}
}
