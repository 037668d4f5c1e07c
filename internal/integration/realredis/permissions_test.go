package realredis_test

import (
	"fmt"
	"os"
	"regexp"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/locks"
	"example.com/redislock/internal/redistest"
)

// The ACL rules in docs/production.md are enough to acquire, wait for, extend and release a lock.
func TestDocumentedACLRulesAreSufficient(t *testing.T) {
	for _, ch := range locks.Packages {
		if ch.Number() < "02" {
			continue // The page has no rules for chapter 01.
		}
		rules := documentedRules(t, "locks 02 to 06")
		if ch.HasFencing {
			rules = append(rules, documentedRules(t, "lock 07")...)
		}
		if ch.HasQueue {
			rules = append(rules, documentedRules(t, `the \[fair lock\]\S+`)...)
		}
		t.Run(ch.Dir, func(t *testing.T) { testPermissions(t, ch, rules) })
	}
}

func testPermissions(t *testing.T, ch locks.Chapter, rules []string) {
	var admins []*redis.Client
	for range ch.Nodes {
		admin := redistest.Start(t).Client(t)
		require.NoError(t, admin.ACLSetUser(ctx, "shop", append(rules, "on", ">pw")...).Err())
		admins = append(admins, admin)
	}
	holder, waiter := restrictedLocker(t, ch, admins), restrictedLocker(t, ch, admins)

	first, err := holder.Lock(ctx, "order:1", ttl)
	require.NoError(t, err)
	var second locks.Lock
	var wg sync.WaitGroup
	wg.Go(func() { second, err = waiter.Lock(t.Context(), "order:1", ttl) })
	if lease, ok := first.(locks.Lease); ok {
		require.NoError(t, lease.Extend(ctx, time.Minute))
	}
	for _, admin := range admins {
		// The holder alone sends fewer commands, so the waiter must have been refused and retried.
		retrying := func() bool {
			return callCount(admin, "eval") > 5 || callCount(admin, "set") > 5
		}
		require.Eventually(t, retrying, waitTimeout, pollInterval)
	}
	require.NoError(t, first.Unlock(ctx))
	wg.Wait()
	require.NoError(t, err)
	require.NoError(t, second.Unlock(ctx))

	for _, admin := range admins {
		denials, err := admin.ACLLog(ctx, 100).Result()
		require.NoError(t, err)
		for _, denial := range denials {
			// go-redis sends CLIENT SETINFO on every connection, and ignores the error.
			require.Equal(t, "client|setinfo", denial.Object)
		}
	}
}

// restrictedLocker connects to the admins' servers as the user shop.
func restrictedLocker(t *testing.T, ch locks.Chapter, admins []*redis.Client) locks.Locker {
	var nodes []redis.UniversalClient
	for _, admin := range admins {
		addr := admin.Options().Addr
		rdb := redis.NewClient(&redis.Options{Addr: addr, Username: "shop", Password: "pw"})
		t.Cleanup(func() { _ = rdb.Close() })
		nodes = append(nodes, rdb)
	}
	return ch.New(locks.Options{RequestTimeout: 5 * time.Second}, nodes...)
}

// documentedRules returns the ACL rules in the table row whose first cell matches the regular
// expression label. A rule is a +command, a ~key pattern or a &channel pattern.
func documentedRules(t *testing.T, label string) []string {
	page, err := os.ReadFile("../../../docs/production.md")
	require.NoError(t, err)
	row := regexp.MustCompile(`(?mi)^\| ` + label + ` \|.*`).FindString(string(page))
	require.NotEmpty(t, row, "the ACL table in docs/production.md has no row for %s", label)
	return regexp.MustCompile("[+~&][^ `]+").FindAllString(row, -1)
}

// callCount returns how often the server has executed a command.
func callCount(rdb *redis.Client, command string) (calls int) {
	_, _ = fmt.Sscanf(redistest.Info(rdb, "cmdstat_"+command), "calls=%d", &calls) // absent if 0
	return calls
}
