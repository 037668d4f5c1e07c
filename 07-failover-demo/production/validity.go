package failover

import (
	"slices"
	"time"
)

// validity is the period for which Redis is known to keep the key. The zero value means that the
// key has not been acquired.
type validity struct {
	start   time.Time // when the command was sent; Redis cannot have started the TTL earlier
	ttl     time.Duration
	lossErr error // ErrExpired or ErrStolen if Redis has reported a loss; ttl is then 0
}

// newValidity returns the validity that results from a command sent at the given time.
func newValidity(sentAt time.Time, ttl time.Duration) validity {
	return validity{start: sentAt, ttl: ttl.Truncate(time.Millisecond)} // Redis's resolution
}

// deadline returns the time at which the holder must stop, shortly before the key can expire.
func (v validity) deadline() time.Time {
	return v.start.Add(v.ttl - safetyMargin(v.ttl))
}

// reaches reports whether the key lasts until t, to within Redis's resolution.
func (v validity) reaches(t time.Time) bool {
	return t.Sub(v.start.Add(v.ttl)) < time.Millisecond
}

// safetyMargin allows 1% of the TTL for clock drift, and 2 ms for the holder to stop.
func safetyMargin(ttl time.Duration) time.Duration {
	return ttl/100 + 2*time.Millisecond
}

// quorumValidity returns the period for which a quorum of the nodes is known to keep the key.
// With five nodes, that is the validity with the third-latest deadline:
//
//	node       1      2      3      4      5
//	deadline   40 s   40 s   38 s   30 s   not acquired     the lock is valid until 38 s
func quorumValidity(nodes []validity) validity {
	latestFirst := slices.Clone(nodes)
	slices.SortFunc(latestFirst, func(a, b validity) int {
		return b.deadline().Compare(a.deadline())
	})
	valid := latestFirst[quorumSize(len(nodes))-1]
	if valid.lossErr != nil {
		var losses tally
		for _, v := range nodes {
			losses = append(losses, v.lossErr)
		}
		valid.lossErr = losses.lossError()
	}
	return valid
}
