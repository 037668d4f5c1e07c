package fair

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/lockcore/coretest"
)

func TestUncontendedLockLeavesNoSubscriber(t *testing.T) {
	_, client := coretest.StartRedis(t)
	locker := New(client)
	lock, err := locker.Lock(t.Context(), coretest.Name, coretest.TTL)
	require.NoError(t, err)
	require.NoError(t, lock.Unlock(t.Context()))

	subscribers.mu.Lock()
	defer subscribers.mu.Unlock()
	assert.NotContains(t, subscribers.byKey, newSubscriberKey(locker))
}
