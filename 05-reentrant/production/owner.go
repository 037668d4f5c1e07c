package reentrant

import (
	"context"
	"slices"
	"sync"

	"example.com/redislock/internal/lockcore"
)

// maxOrphans bounds the number of orphans that an owner remembers.
const maxOrphans = 100

// An owner is a unit of work that may acquire the same lock several times. It travels in a context
// and has a random ID, because goroutine IDs, process IDs and host names neither follow the work
// nor are unique across containers.
//
// The key's value is "owner:first", followed by ",token" for each current acquisition. Here owner
// 5e92 acquires the lock with token d21d, and again with 87ed:
//
//	outer Lock      5e92:d21d,d21d
//	inner Lock      5e92:d21d,d21d,87ed
//	inner Unlock    5e92:d21d,d21d
//	outer Unlock    (no key)
//
// Unlike a counter, a list makes both operations idempotent. Each acquisition has its own lease and
// watchdog, and no script shortens the TTL while another token is listed.
type owner struct {
	id    string
	idErr error // why no ID could be generated; WithOwner cannot return it

	mu sync.Mutex
	// orphans are entries of finished leases whose tokens may still be listed. An owner that keeps
	// re-acquiring the lock would keep such a token alive forever and starve all other clients.
	orphans []*entry
}

type ownerKey struct{}

// WithOwner returns a copy of ctx that carries a new owner. Acquisitions made with that context, or
// with one derived from it, do not block each other.
//
// Pass it only to code that is part of the same work: two goroutines that share an owner can be in
// the critical section at the same time.
func WithOwner(ctx context.Context) context.Context {
	return context.WithValue(ctx, ownerKey{}, newOwner())
}

func newOwner() *owner {
	id, err := lockcore.RandomID()
	return &owner{id: id, idErr: err}
}

// ownerFromContext returns the owner that ctx carries. If there is none, it returns a new owner,
// so that the acquisition is not reentrant.
func ownerFromContext(ctx context.Context) (*owner, error) {
	o, ok := ctx.Value(ownerKey{}).(*owner)
	if !ok {
		o = newOwner()
	}
	return o, o.idErr
}

// addOrphan makes the owner's later releases remove the entry's token too.
func (o *owner) addOrphan(e *entry) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if slices.Contains(o.orphans, e) {
		return
	}
	if len(o.orphans) == maxOrphans {
		o.orphans = slices.Delete(o.orphans, 0, 1)
	}
	o.orphans = append(o.orphans, e)
}

// orphanedSiblings returns the orphans, other than e itself, that have the same key as e.
func (o *owner) orphanedSiblings(e *entry) []*entry {
	o.mu.Lock()
	defer o.mu.Unlock()
	var siblings []*entry
	for _, orphan := range o.orphans {
		if orphan != e && orphan.key == e.key {
			siblings = append(siblings, orphan)
		}
	}
	return siblings
}
