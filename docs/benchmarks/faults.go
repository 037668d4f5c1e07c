package main

import (
	"context"
	"fmt"
	"sync"

	"example.com/redislock/internal/harness/redistest"
)

// fault is one row of the fault table.
type fault struct {
	name           string
	fiveNodes      bool // otherwise one node
	proxy          bool // the client connects through a fault-injecting proxy
	contextTimeout bool // go-redis has ContextTimeoutEnabled
	standby        bool // there is a second server to fail over to
	// inject causes the fault and describes the lock's behaviour. An error means that the lock
	// failed before the fault was injected.
	inject func(context.Context, *faultEnv) (string, error)
}

var faultCases = []fault{
	{name: "Acquire reply lost", proxy: true, inject: loseAcquireReply},
	{name: "Redis hangs, 200 ms deadline: returns after", inject: acquireFromHungNode},
	{name: "Same, with `ContextTimeoutEnabled`", contextTimeout: true, inject: acquireFromHungNode},
	{
		name:      "Same, three of five nodes hang",
		fiveNodes: true, contextTimeout: true, inject: acquireFromHungMajority,
	},
	{name: "Release with a cancelled context", inject: releaseWithCancelledContext},
	{name: "Release reply lost", proxy: true, inject: loseReleaseReply},
	{name: "Release of an expired key, and of a stolen one", inject: releaseExpiredAndStolen},
	{name: "Key deleted: holder notified", inject: deleteWhileHeld},
	{name: "Redis hangs: holder notified, relative to expiry", inject: hangWhileHeld},
	{name: "`LOADING` for 0.5 s: acquire; release", proxy: true, inject: replyLoading},
	{
		name:  "Release after a planned failover",
		proxy: true, standby: true, inject: releaseAfterFailover,
	},
	{name: "Release with 25 dead connections", proxy: true, inject: releaseOverDeadConnections},
}

func (f fault) appliesTo(s subject) bool {
	if f.fiveNodes && !s.quorum {
		return false
	}
	needsGoRedis := f.proxy || f.contextTimeout
	return !needsGoRedis || !s.ownClient
}

// faults injects every fault into every lock. The locks run concurrently, as they mostly wait.
func faults(t redistest.T, _ workload) *table {
	out := newTable(column{title: "fault"})
	for _, s := range subjects {
		out.columns = append(out.columns, column{title: s.name})
	}
	for n, f := range faultCases {
		row := make([]any, 1+len(subjects))
		row[0] = fmt.Sprintf("%d. %s", n+1, f.name)
		cells := row[1:]
		var wg sync.WaitGroup
		for i, s := range subjects {
			if !f.appliesTo(s) {
				cells[i] = "–"
				continue
			}
			env := newFaultEnv(t, f, s)
			wg.Go(func() {
				outcome, err := f.inject(context.Background(), env)
				if err != nil {
					outcome = "setup failed: " + err.Error()
				}
				cells[i] = outcome
			})
		}
		wg.Wait()
		out.addRow(row...)
	}
	return out
}
