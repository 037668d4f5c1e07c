package reentrant

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"example.com/redislock/internal/lockcore"
)

// An entry is one lease's token in the list that its owner keeps under a key.
type entry struct {
	owner *owner
	lease *lockcore.Lease
	key   string

	// siblingReleases counts the releases by the owner's other leases that may have removed this
	// token as an orphan. Their goroutines update it.
	siblingReleases  atomic.Int32
	removedBySibling atomic.Bool // Redis has confirmed that one of them did
}

// adopt makes a new lease store its token in the owner's list.
func (o *owner) adopt(lease *lockcore.Lease, call *lockcore.Call) {
	e := &entry{owner: o, lease: lease, key: call.Key}
	keys := []string{call.Key}
	ttl := call.TTL.Milliseconds()
	lease.AcquireRequest = lease.NewRequest(acquireScript, keys, lease.Token(), ttl, o.id)
	lease.ExtendScript = extendScript
	lease.ReleaseRequest = lease.NewRequest(releaseScript, keys) // releaseWithOrphans adds the tokens
	lease.SendRelease = e.release
	lease.OnOrphan = func() { o.addOrphan(e) }
}

// release makes one attempt to remove the token. A sibling may have done that already.
func (e *entry) release(ctx context.Context) error {
	reply, err := e.releaseWithOrphans(ctx)
	if err != nil {
		return err
	}
	mayHaveRun := e.lease.ReleaseRequest.MayHaveRun || e.siblingReleases.Load() > 0
	err = lockcore.ParseReleaseReply(reply, mayHaveRun, e.lease.Validity().Deadline())
	if errors.Is(err, ErrReleaseUnconfirmed) && e.removedBySibling.Load() {
		return nil
	}
	return err
}

// releaseWithOrphans sends the release for the token and those of its orphaned siblings.
func (e *entry) releaseWithOrphans(ctx context.Context) (any, error) {
	orphans := e.owner.orphanedSiblings(e)
	tokens := []any{e.lease.Token()}
	for _, orphan := range orphans {
		tokens = append(tokens, orphan.lease.Token())
		// Count before sending, because the orphan's Unlock may be retried concurrently.
		orphan.siblingReleases.Add(1)
	}

	req := e.lease.ReleaseRequest
	req.Args = tokens
	reply, err := req.Send(ctx)
	removed, _ := reply.([]any)
	for _, orphan := range orphans {
		if slices.Contains(removed, any(orphan.lease.Token())) {
			orphan.removedBySibling.Store(true)
		} else if !req.MayHaveRun {
			orphan.siblingReleases.Add(-1)
		}
	}
	if slices.Contains(removed, any(e.lease.Token())) {
		return lockcore.ReplyOK, nil
	}
	return reply, err
}
