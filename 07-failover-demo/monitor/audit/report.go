package main

import (
	"fmt"
	"io"

	"example.com/redislock/07-failover-demo/monitor"
)

func printReport(w io.Writer, name string, r monitor.Report, limits monitor.Limits) {
	fmt.Fprintf(w, "%s: %d locks, %d problems\n", name, r.Locks, r.Problems())
	for _, gap := range r.Gaps {
		fmt.Fprintf(w, "  incomplete: %s\n", gap)
	}
	printCategory(w, "without a TTL", r.NoTTL)
	printCategory(w, "TTL above "+limits.MaxTTL.String(), r.LongTTL)
	printCategory(w, "wrong type (locks are strings or hashes)", r.WrongType)
	printCategory(w, "closest to expiry", r.Oldest)
	for _, addr := range r.Evicting() {
		fmt.Fprintf(w, "  may evict locks: %s has maxmemory-policy %s\n", addr, r.Policies[addr])
	}
}

func printCategory(w io.Writer, title string, found monitor.Found) {
	if found.Count == 0 {
		return
	}
	fmt.Fprintf(w, "  %s: %d\n", title, found.Count)
	for _, key := range found.Keys {
		ttl := "never expires"
		if key.Left >= 0 {
			ttl = key.Left.String() + " left"
		}
		fmt.Fprintf(w, "    %-40q %s, %s\n", key.Name, key.Type, ttl)
		if key.Holder != "" {
			fmt.Fprintf(w, "      %s\n", key.Holder)
		}
	}
	if omitted := found.Count - len(found.Keys); omitted > 0 {
		fmt.Fprintf(w, "    and %d more\n", omitted)
	}
}
