package monitor

import (
	"cmp"
	"slices"
	"time"
)

// Report is the result of auditing a server, a cluster or a ring.
type Report struct {
	Locks     int   // number of lock keys examined
	NoTTL     Found // locks that never expire, and block until they are deleted
	LongTTL   Found // locks whose remaining TTL exceeds Limits.MaxTTL, longest first
	WrongType Found // keys that match the pattern but are neither strings nor hashes
	// Oldest lists the locks that are closest to expiry. Redis does not record when a key was
	// created, but among locks with equal TTLs these were acquired or renewed the longest ago.
	Oldest   Found
	Complete bool              // true if there are no Gaps
	Gaps     []string          // what the audit could not see, and why
	Policies map[string]string // maxmemory-policy by server address; "" if unavailable
}

// Found is one category of a Report.
type Found struct {
	Count int   // number of keys in the category
	Keys  []Key // the first Limits.Show of them
}

// Key describes one Redis key.
type Key struct {
	Name   string
	Type   string
	Left   time.Duration // remaining TTL; negative if the key never expires
	Holder string        // such as "pod-7 since 2026-12-18T03:12:05Z", if WithHolder was used
}

// Evicting lists the servers that can evict a lock under memory pressure. Only noeviction is safe:
// the volatile-* policies pick from the keys with a TTL, which includes every lock.
func (r Report) Evicting() []string {
	var servers []string
	for addr, policy := range r.Policies {
		if policy != "" && policy != "noeviction" {
			servers = append(servers, addr)
		}
	}
	slices.Sort(servers)
	return servers
}

// Problems returns the number of keys and servers that need attention.
func (r Report) Problems() int {
	return r.NoTTL.Count + r.LongTTL.Count + r.WrongType.Count + len(r.Evicting())
}

func (r *Report) addGap(gap string) {
	if !slices.Contains(r.Gaps, gap) {
		r.Gaps = append(r.Gaps, gap)
	}
}

func (r *Report) addKey(key Key, maxTTL time.Duration) {
	r.Locks++
	switch {
	case key.Type != "string" && key.Type != "hash": // 05's lock.go uses a hash
		r.WrongType.add(key)
	case key.Left < 0:
		r.NoTTL.add(key)
	default:
		r.Oldest.add(key)
		if key.Left > maxTTL {
			r.LongTTL.add(key)
		}
	}
}

// truncate sorts every category and keeps its first n keys.
func (r *Report) truncate(n int) {
	byName := func(a, b Key) int { return cmp.Compare(a.Name, b.Name) }
	shortestTTL := func(a, b Key) int { return cmp.Or(cmp.Compare(a.Left, b.Left), byName(a, b)) }
	longestTTL := func(a, b Key) int { return shortestTTL(b, a) }
	r.NoTTL.keepFirst(n, byName)
	r.LongTTL.keepFirst(n, longestTTL)
	r.WrongType.keepFirst(n, byName)
	r.Oldest.keepFirst(n, shortestTTL)
}

func (f *Found) add(key Key) {
	f.Count++
	f.Keys = append(f.Keys, key)
}

func (f *Found) keepFirst(n int, order func(a, b Key) int) {
	slices.SortFunc(f.Keys, order)
	f.Keys = f.Keys[:min(len(f.Keys), n)]
}
