package monitor

import (
	"context"
	"fmt"
	"regexp"
	"sync"

	"github.com/redis/go-redis/v9"
)

// servesAllSlots matches the line that describes the node itself in its reply to CLUSTER NODES.
var servesAllSlots = regexp.MustCompile(`(?m)myself,master.* 0-16383$`)

// scanStandalone scans one server. If that is a cluster node, other nodes may have keys too.
func (a *auditor) scanStandalone(ctx context.Context, rdb *redis.Client) error {
	clusterEnabled, err := infoField(ctx, rdb, "cluster", "cluster_enabled")
	if err != nil {
		return err
	}
	if clusterEnabled == "1" && !servesAllSlots.MatchString(rdb.ClusterNodes(ctx).Val()) {
		a.addGap(rdb.Options().Addr + " is one node of a cluster; use -cluster or a ClusterClient")
	}
	return a.scanServer(ctx, rdb, rdb)
}

// scanCluster scans every primary. go-redis also visits those that are down and have no slots. Once
// only they are left, their scans are cancelled and their errors ignored.
func (a *auditor) scanCluster(ctx context.Context, cluster *redis.ClusterClient) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var mu sync.Mutex
	var scanErrs []error // all of them, because the first may be that of a retired primary
	covered := newCoverage()
	err := cluster.ForEachMaster(ctx, func(ctx context.Context, primary *redis.Client) error {
		nodes, err := a.scanPrimary(ctx, primary, cluster)
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			scanErrs = append(scanErrs, fmt.Errorf("%s: %w", primary.Options().Addr, err))
			return nil
		}
		covered.add(nodes)
		if covered.onlyRetiredLeft() {
			cancel()
		}
		return nil
	})
	if err != nil {
		return err
	}
	if covered.onlyRetiredLeft() {
		return nil
	}
	for _, gap := range covered.gaps() {
		a.addGap(gap)
	}
	return joinErrors(scanErrs...)
}

// scanPrimary returns the primary's reply to CLUSTER NODES, or "" if that is an error reply. It
// reads the keys through the cluster client, which follows the redirects of a migrating slot.
func (a *auditor) scanPrimary(
	ctx context.Context, primary *redis.Client, cluster *redis.ClusterClient,
) (nodes string, err error) {
	if err := a.scanServer(ctx, primary, cluster); err != nil {
		return "", err
	}
	nodes, err = primary.ClusterNodes(ctx).Result()
	switch {
	case redis.HasErrorPrefix(err, "NOPERM"):
		a.addGap("a new primary may have been missed; the user lacks +cluster|nodes")
	case err != nil && !isErrorReply(err): // a proxy may not know the command
		return "", err
	}
	return nodes, nil
}
