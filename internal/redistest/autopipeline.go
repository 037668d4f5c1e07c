package redistest

import (
	"reflect"

	"github.com/redis/go-redis/v9"
)

// HasAutoPipeline reports whether this version of go-redis has auto-pipelining. The oldest
// supported version does not, so tests that must compile with it use reflection.
func HasAutoPipeline() bool {
	_, ok := reflect.TypeFor[*redis.Client]().MethodByName("AutoPipeline")
	return ok
}

// AutoPipeline calls rdb.AutoPipeline.
func AutoPipeline(rdb redis.UniversalClient) (redis.UniversalClient, error) {
	return callMethod(rdb, "AutoPipeline")
}

// AsyncAutoPipeline calls rdb.AsyncAutoPipeline.
func AsyncAutoPipeline(rdb redis.UniversalClient) (redis.UniversalClient, error) {
	return callMethod(rdb, "AsyncAutoPipeline")
}

func callMethod(rdb redis.UniversalClient, name string) (redis.UniversalClient, error) {
	results := reflect.ValueOf(rdb).MethodByName(name).Call(nil)
	err, _ := results[1].Interface().(error)
	return results[0].Interface().(redis.UniversalClient), err
}
