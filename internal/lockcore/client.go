package lockcore

import (
	"context"
	"errors"
	"reflect"

	"github.com/redis/go-redis/v9"
)

// Fail to compile before go-redis v9.24, which added this type. In v9.15 to v9.23, two callers can
// share a connection and read each other's replies. Earlier versions ignore NoRetry.
var _ *redis.MultiDBClient

// These match go-redis's clients, and also a type that embeds one.
type (
	ring          interface{ SetAddrs(map[string]string) }
	multiDBClient interface{ ActiveDatabaseID() int }
	autoPipeliner interface {
		Config() redis.AutoPipelineOptions
	}
)

// CheckClient rejects a client that can admit two holders. It sends nothing. It cannot see through
// a wrapper of the interface.
func CheckClient(rdb redis.UniversalClient) error {
	if IsNil(rdb) {
		return errors.New("no Redis client")
	}
	switch rdb.(type) {
	case ring, multiDBClient:
		return errors.New("a Ring or a MultiDBClient is unsafe, because it can move keys to " +
			"another server: use a Client or a ClusterClient")
	case autoPipeliner:
		// With a ClusterClient, it can report a failure to connect for a command that it has sent.
		if !wrapsPlainClient(rdb) {
			return errors.New("auto-pipelining on a ClusterClient or a MultiDBClient is unsafe: " +
				"use a Client, or a ClusterClient without auto-pipelining")
		}
	}
	return nil
}

// wrapsPlainClient reports whether the pipeliner belongs to a redis.Client. go-redis has no getter
// for that, but the others fail this Watch: a ClusterClient needs a key, and a MultiDBClient checks
// the context.
func wrapsPlainClient(pipeliner redis.UniversalClient) bool {
	cancelled, cancel := context.WithCancel(context.Background())
	cancel()
	return pipeliner.Watch(cancelled, func(*redis.Tx) error { return nil }) == nil
}

// IsNil reports whether rdb is nil or holds a nil pointer.
func IsNil(rdb redis.UniversalClient) bool {
	if rdb == nil {
		return true
	}
	v := reflect.ValueOf(rdb)
	return v.Kind() == reflect.Pointer && v.IsNil()
}
