package contract

import (
	"context"
	"time"
)

var ctx = context.Background()

func cancelledContext() context.Context {
	cancelled, cancel := context.WithCancel(ctx)
	cancel()
	return cancelled
}

// doneContexts returns a cancelled context and one whose deadline has passed.
func doneContexts() []context.Context {
	timedOut, cancel := context.WithTimeout(ctx, -time.Second)
	cancel()
	return []context.Context{cancelledContext(), timedOut}
}

// tenantKey is the key of a context value that the lock should pass on.
type tenantKey struct{}

func withTenant(ctx context.Context, tenant string) context.Context {
	return context.WithValue(ctx, tenantKey{}, tenant)
}

func tenantOf(ctx context.Context) string {
	tenant, _ := ctx.Value(tenantKey{}).(string)
	return tenant
}
