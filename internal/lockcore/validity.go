package lockcore

import "time"

// Validity is the period for which Redis is known to keep the key. The zero value means that the
// key has not been acquired.
type Validity struct {
	Start   time.Time // when the command was sent; Redis cannot have started the TTL earlier
	TTL     time.Duration
	LossErr error // ErrExpired or ErrStolen if Redis has reported a loss; TTL is then 0

	margin time.Duration
}

// NewValidity returns the validity that results from a command sent at the given time.
func (o *Options) NewValidity(sentAt time.Time, ttl time.Duration) Validity {
	ttl = ttl.Truncate(time.Millisecond) // Redis's resolution
	return Validity{Start: sentAt, TTL: ttl, margin: o.SafetyMargin(ttl)}
}

// Deadline returns the time at which the holder must stop. The key cannot expire earlier.
func (v Validity) Deadline() time.Time {
	return v.Start.Add(v.TTL - v.margin)
}

// Reaches reports whether the key lasts until t, to within Redis's resolution.
func (v Validity) Reaches(t time.Time) bool {
	return t.Sub(v.Start.Add(v.TTL)) < time.Millisecond
}
