package monitor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// Limits configures an audit. A zero field selects the default.
type Limits struct {
	Pattern string        // glob pattern of the lock keys (see KeyPattern); default "lock:*"
	MaxTTL  time.Duration // report locks with a longer remaining TTL; default 1 hour
	Page    int64         // COUNT argument of each SCAN; default 500
	Most    int           // stop after this many locks; default 100,000
	Show    int           // keys to list per category, or -1 for none; default 10
}

func (l Limits) withDefaults() Limits {
	return Limits{
		Pattern: cmp.Or(l.Pattern, "lock:*"),
		MaxTTL:  cmp.Or(l.MaxTTL, time.Hour),
		Page:    cmp.Or(l.Page, 500),
		Most:    cmp.Or(l.Most, 100_000),
		Show:    max(cmp.Or(l.Show, 10), 0),
	}
}

// Audit inspects the lock keys on a server, on every primary of a cluster, or on every shard that
// a ring was created with. It only reads, and uses SCAN so that it does not block the server. Keys
// that are created, deleted or migrated during the audit may or may not be reported.
//
// A report without problems means that all is well only if it is also [Report.Complete].
// A replica can lack keys even if it reports a working link, so prefer the primary.
//
// Fencing counters, fair locks' queues and Guard values are skipped, even if they match.
func Audit(ctx context.Context, rdb redis.UniversalClient, limits Limits) (Report, error) {
	a := &auditor{
		limits: limits.withDefaults(),
		report: Report{Policies: map[string]string{}},
		seen:   map[keyLocation]bool{},
	}
	var err error
	switch rdb := rdb.(type) {
	case *redis.ClusterClient:
		err = a.scanCluster(ctx, rdb)
	case *redis.Ring:
		err = a.scanRing(ctx, rdb)
	case *redis.Client:
		err = a.scanStandalone(ctx, rdb)
	default:
		err = fmt.Errorf("unsupported client type %T: use a Client, ClusterClient or Ring", rdb)
	}
	if err != nil {
		return Report{}, fmt.Errorf("audit: %w", err)
	}
	a.report.truncate(a.limits.Show)
	slices.Sort(a.report.Gaps)
	a.report.Complete = len(a.report.Gaps) == 0
	return a.report, nil
}

// auditor builds one report from servers that are scanned concurrently.
type auditor struct {
	limits Limits

	mu     sync.Mutex
	report Report
	seen   map[keyLocation]bool // SCAN can return a key more than once
}

// keyLocation includes the client that reads the key, because two shards of a ring can have the
// same key.
type keyLocation struct {
	reader redis.UniversalClient
	name   string
}

// scanRing fails if a shard is down, since ForEachShard would silently skip it.
func (a *auditor) scanRing(ctx context.Context, ring *redis.Ring) error {
	var scanned atomic.Int64
	err := ring.ForEachShard(ctx, func(ctx context.Context, shard *redis.Client) error {
		scanned.Add(1)
		return a.scanServer(ctx, shard, shard)
	})
	if err != nil {
		return err
	}
	if shards := len(ring.Options().Addrs); int(scanned.Load()) < shards {
		return fmt.Errorf("only %d of %d shards are up", scanned.Load(), shards)
	}
	return nil
}

// scanServer lists the keys of rdb, and inspects them through reader.
func (a *auditor) scanServer(
	ctx context.Context, rdb *redis.Client, reader redis.UniversalClient,
) error {
	policy, err := infoField(ctx, rdb, "memory", "maxmemory_policy")
	if err != nil {
		return err
	}
	a.addPolicy(rdb.Options().Addr, policy)

	link, err := infoField(ctx, rdb, "replication", "master_link_status")
	if err != nil {
		return err
	}
	if link == "down" {
		a.addGap(rdb.Options().Addr + " is a replica that is out of sync; audit its primary")
	}

	var cursor uint64
	for {
		names, next, err := rdb.Scan(ctx, cursor, a.limits.Pattern, a.limits.Page).Result()
		if err != nil {
			return err
		}
		keys, err := inspectKeys(ctx, reader, names)
		if err != nil {
			return err
		}
		if full := a.addKeys(reader, keys); full || next == 0 {
			return nil
		}
		cursor = next
	}
}

func (a *auditor) addGap(gap string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.report.addGap(gap)
}

func (a *auditor) addPolicy(addr, policy string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.report.Policies[addr] = policy
	if policy == "" {
		a.report.addGap("the eviction policy of " + addr +
			" is unknown; the user lacks +info, or the server hides it")
	}
}

// addKeys adds keys to the report, and reports whether it had to stop at Limits.Most.
func (a *auditor) addKeys(reader redis.UniversalClient, keys []Key) (full bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, key := range keys {
		location := keyLocation{reader: reader, name: key.Name}
		if a.seen[location] {
			continue
		}
		if a.report.Locks == a.limits.Most {
			a.report.addGap(fmt.Sprintf(
				"stopped at the limit of %d locks; raise -most or Limits.Most", a.limits.Most))
			return true
		}
		a.seen[location] = true
		a.report.addKey(key, a.limits.MaxTTL)
	}
	return false
}

// infoField returns one field of INFO, or "" if the server omits it or denies access. INFO is
// forbidden less often than CONFIG GET.
func infoField(ctx context.Context, rdb *redis.Client, section, field string) (string, error) {
	info, err := rdb.Info(ctx, section).Result()
	if err != nil && !isErrorReply(err) {
		return "", err
	}
	_, rest, _ := strings.Cut(info, field+":")
	value, _, _ := strings.Cut(rest, "\r\n")
	return value, nil
}
