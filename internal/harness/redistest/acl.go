package redistest

import (
	"context"

	"github.com/redis/go-redis/v9"
)

// Denials returns the commands, keys and channels that a server's ACL has denied. It leaves out
// failed logins, and CLIENT SETINFO, which go-redis sends on every connection but does not need.
func Denials(t T, admin redis.Cmdable) []string {
	t.Helper()
	entries, err := admin.ACLLog(context.Background(), 100).Result()
	if err != nil {
		t.Fatalf("redistest: read the ACL log: %v", err)
	}
	var denied []string
	for _, entry := range entries {
		if entry.Reason != "auth" && entry.Object != "client|setinfo" {
			denied = append(denied, entry.Object)
		}
	}
	return denied
}
