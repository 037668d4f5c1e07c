package monitor

import (
	"context"
	"regexp"
	"strings"

	"github.com/redis/go-redis/v9"
)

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

// servesAllSlots matches the CLUSTER NODES reply of a cluster's only primary.
var servesAllSlots = regexp.MustCompile(`(?m)myself,master.* 0-16383$`)

// isPartOfCluster reports whether the server is a cluster node that may lack some of the keys.
func isPartOfCluster(ctx context.Context, rdb *redis.Client) (bool, error) {
	enabled, err := infoField(ctx, rdb, "cluster", "cluster_enabled")
	if err != nil || enabled != "1" {
		return false, err
	}
	return !servesAllSlots.MatchString(rdb.ClusterNodes(ctx).Val()), nil
}
