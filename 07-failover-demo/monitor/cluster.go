package monitor

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"sync"

	"github.com/redis/go-redis/v9"
)

// These match parts of the line that describes the node itself in its reply to CLUSTER NODES.
var (
	ownID           = regexp.MustCompile(`(?m)^(\w+) \S+ myself,`)
	servesAllSlots  = regexp.MustCompile(`(?m)myself,master.* 0-16383$`)
	migrationTarget = regexp.MustCompile(`\[\d+->-(\w+)\]`)
)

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

// scanCluster reads the keys through the cluster client, which follows the redirects of a
// migrating slot.
func (a *auditor) scanCluster(ctx context.Context, cluster *redis.ClusterClient) error {
	var mu sync.Mutex
	var views []string // each scanned primary's CLUSTER NODES
	err := cluster.ForEachMaster(ctx, func(ctx context.Context, primary *redis.Client) error {
		addr := primary.Options().Addr
		if err := a.scanServer(ctx, primary, cluster); err != nil {
			return fmt.Errorf("%s: %w", addr, err)
		}
		view, err := primary.ClusterNodes(ctx).Result()
		switch {
		case redis.HasErrorPrefix(err, "NOPERM"):
			a.addGap("a new primary may have been missed; the user lacks +cluster|nodes")
		case err != nil && !isErrorReply(err): // a proxy may not know the command
			return fmt.Errorf("%s: %w", addr, err)
		}
		mu.Lock()
		defer mu.Unlock()
		views = append(views, view)
		return nil
	})
	if err != nil {
		return err
	}
	for _, id := range unscannedTargets(views) {
		a.addGap("node " + id + " is importing its first slot; " +
			"scanning it needs go-redis v9.24.1 and +cluster|shards")
	}
	return nil
}

// unscannedTargets returns the IDs of the nodes that receive keys but gave none of the views.
// A client that uses CLUSTER SLOTS does not know a primary until it has a slot.
func unscannedTargets(views []string) []string {
	var scanned, targets []string
	for _, view := range views {
		if match := ownID.FindStringSubmatch(view); match != nil {
			scanned = append(scanned, match[1])
		}
		for _, match := range migrationTarget.FindAllStringSubmatch(view, -1) {
			targets = append(targets, match[1])
		}
	}
	return slices.DeleteFunc(targets, func(id string) bool { return slices.Contains(scanned, id) })
}
