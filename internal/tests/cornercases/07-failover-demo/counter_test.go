package failover_test

import (
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/sim"
)

// bracedNames covers the edge cases of Redis Cluster's hash tags.
var bracedNames = []string{
	"order:1", "{order}:1", "order:{1}", "{}order", "order{}", "a}b", "}{a}", "{a}{b}",
	"{a", "a{b", "a{}b}", "{{a}}", "{}{a}", "}", "{", "{}", " ", "ü{é}",
}

// keysOf returns the two keys that the acquire script receives for a name.
func keysOf(t *testing.T, rdb *redis.Client, name string) (lockKey, counter string) {
	t.Helper()
	var args []any
	rdb.AddHook(captureFirst(&args))
	locker, err := failover.New([]redis.UniversalClient{rdb}, longTimeout)
	require.NoError(t, err)
	lock, err := locker.TryLock(ctx, name, ttl)
	require.NoError(t, err)
	require.NoError(t, lock.Unlock(ctx))
	keys := args[3:] // after EVAL script numkeys
	return keys[0].(string), keys[1].(string)
}

// slotOf computes a key's cluster slot by polynomial division, independently of the lock's CRC.
func slotOf(key string) int64 {
	if open := strings.IndexByte(key, '{'); open >= 0 {
		if length := strings.IndexByte(key[open+1:], '}'); length > 0 {
			key = key[open+1:][:length]
		}
	}
	const slots = 16384
	polynomial := big.NewInt(0x11021) // CRC16 XMODEM: x^16 + x^12 + x^5 + 1
	remainder := new(big.Int).SetBytes([]byte(key))
	remainder.Lsh(remainder, 16)
	for remainder.BitLen() >= polynomial.BitLen() {
		shift := uint(remainder.BitLen() - polynomial.BitLen())
		remainder.Xor(remainder, new(big.Int).Lsh(polynomial, shift))
	}
	return remainder.Int64() % slots
}

func TestCounterKeyIsUniqueAndSharesLockSlot(t *testing.T) {
	require.Equal(t, int64(12739), slotOf("123456789"), "the check value of CRC16 XMODEM")
	seen := map[string]bool{}
	for _, name := range bracedNames {
		lock, counter := keysOf(t, startMiniredis(t), name)
		require.Equal(t, "lock:"+name, lock)
		require.Equal(t, slotOf(lock), slotOf(counter), "%s and %s", lock, counter)
		require.NotContains(t, seen, counter)
		seen[lock] = true
		seen[counter] = true
	}
}

// The counter survives a release, an attempt that fails between the rounds, and an expiry.
// Covers F3 in docs/faults.md.
func TestCounterNeverExpires(t *testing.T) {
	withFiveNodes(t, func(f *fixture) {
		clientA, a := f.newClient("A")
		var err error
		clientA.Do(func() {
			var lock *failover.Lock
			lock, err = a.TryLock(ctx, "order:1", ttl)
			if err == nil {
				err = lock.Unlock(ctx)
			}
		})
		require.NoError(f, err)

		clientB, b := f.newClient("B")
		f.nodes[0].Set(counterKey, "2", noTTL) // forces a second round
		const always = 1000
		clientB.LoseRequest(settles, always)
		clientB.Do(func() { _, err = b.TryLock(ctx, "order:1", ttl) })
		require.Error(f, err)

		f.AdvanceTo(time.Minute)
		clientA.Do(func() { _, err = a.TryLock(ctx, "order:1", ttl) })
		require.NoError(f, err)
		clientA.Crash()
		f.AdvanceTo(24 * time.Hour)
		for i, n := range f.nodes {
			require.Empty(f, n.Value(redisKey))
			require.Equal(f, "4", n.Value(counterKey), "N%d", i+1)
			require.Equal(f, sim.Forever, n.TTL(counterKey))
		}
	})
}
