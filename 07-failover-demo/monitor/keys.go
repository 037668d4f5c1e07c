package monitor

import (
	"context"
	"regexp"
	"strings"

	"github.com/redis/go-redis/v9"
)

var globEscaper = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`)

// KeyPattern returns the [Limits.Pattern] for locks that use WithKeyPrefix(prefix).
//
// The empty prefix matches every key. If the database also holds other data, pass the common start
// of your lock names instead, or the audit will report that data as faulty locks.
func KeyPattern(prefix string) string {
	return globEscaper.Replace(prefix) + "*"
}

// Whatever the key prefix, the keys that accompany a lock have a fixed start and a hash tag.
var (
	counterKey = regexp.MustCompile(`(?s)^fence:.*\{.+\}`)
	queueKey   = regexp.MustCompile(`(?s)^(queue|places):.*\{.+\}`)
)

// isAuxiliary reports whether key is a fencing counter, a fair lock's queue or a Guard's value.
// Type and TTL tell them apart from locks that happen to have similar names.
func isAuxiliary(key Key) bool {
	switch {
	case counterKey.MatchString(key.Name):
		return key.Type == "string" && key.Left < 0
	case queueKey.MatchString(key.Name):
		return key.Type != "string"
	default:
		return strings.HasPrefix(key.Name, "guard:") && key.Type == "hash"
	}
}

// pttlMissing is PTTL's reply for a key that does not exist.
const pttlMissing = -2

// inspectKeys reads the type, TTL and holder of each key. It omits auxiliary keys, and keys that
// have disappeared since the scan.
func inspectKeys(ctx context.Context, rdb redis.Cmdable, names []string) ([]Key, error) {
	types := make([]*redis.StatusCmd, len(names))
	ttls := make([]*redis.DurationCmd, len(names))
	pipe := rdb.Pipeline()
	for i, name := range names {
		types[i] = pipe.Type(ctx, name)
		ttls[i] = pipe.PTTL(ctx, name)
	}
	if _, err := pipe.Exec(ctx); err != nil {
		return nil, err
	}

	var keys []Key
	for i, name := range names {
		key := Key{Name: name, Type: types[i].Val(), Left: ttls[i].Val()}
		exists := key.Type != "none" && key.Left != pttlMissing
		if exists && !isAuxiliary(key) {
			keys = append(keys, key)
		}
	}
	if err := fillHolders(ctx, rdb, keys); err != nil {
		return nil, err
	}
	return keys, nil
}

// holderFormat matches a token followed by the name and time that WithHolder stores. In a
// reentrant lock it finds the first acquisition.
var holderFormat = regexp.MustCompile(
	`\b[0-9a-f]{32} ([\w.:/@-]+) (\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ)`)

// maxValueBytes limits how much of a value is read, because an unrelated one could be huge.
const maxValueBytes = 1024

// fillHolders sets Holder where it can. Error replies are expected, because the user may not be
// allowed to read values.
func fillHolders(ctx context.Context, rdb redis.Cmdable, keys []Key) error {
	values := map[int]*redis.StringCmd{} // by index in keys
	pipe := rdb.Pipeline()
	for i, key := range keys {
		if key.Type == "string" {
			values[i] = pipe.GetRange(ctx, key.Name, 0, maxValueBytes-1)
		}
	}
	if _, err := pipe.Exec(ctx); err != nil && !isErrorReply(err) {
		return err
	}
	for i, value := range values {
		if match := holderFormat.FindStringSubmatch(value.Val()); match != nil {
			name, acquiredAt := match[1], match[2]
			keys[i].Holder = name + " since " + acquiredAt
		}
	}
	return nil
}
