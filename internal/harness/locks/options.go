package locks

import "time"

// Options configures any chapter's Locker. A zero field keeps the chapter's default, and a field
// is ignored if the chapter has no such option.
type Options struct {
	Backoff        *Backoff
	Holder         string
	KeyPrefix      *string
	Patience       time.Duration
	MaxWait        *time.Duration
	RenewEvery     time.Duration
	RequestTimeout time.Duration
	MaxHold        time.Duration
	PassZeros      bool // pass zero strings and durations to their options too
}

// Backoff holds the arguments of WithBackoff.
type Backoff struct{ Min, Max time.Duration }

// optionFuncs holds a package's With functions. O is its Option type.
type optionFuncs[O any] struct {
	backoff        func(minDelay, maxDelay time.Duration) O
	holder         func(string) O
	keyPrefix      func(string) O
	patience       func(time.Duration) O
	maxWait        func(time.Duration) O
	renewEvery     func(time.Duration) O
	requestTimeout func(time.Duration) O
	maxHold        func(time.Duration) O
}

// convert translates o into the package's own options.
func (f optionFuncs[O]) convert(o Options) []O {
	var opts []O
	if o.Backoff != nil {
		opts = append(opts, f.backoff(o.Backoff.Min, o.Backoff.Max))
	}
	if o.Holder != "" || o.PassZeros {
		opts = append(opts, f.holder(o.Holder))
	}
	if o.KeyPrefix != nil {
		opts = append(opts, f.keyPrefix(*o.KeyPrefix))
	}
	if o.Patience != 0 || o.PassZeros {
		opts = append(opts, f.patience(o.Patience))
	}
	if o.MaxWait != nil {
		opts = append(opts, f.maxWait(*o.MaxWait))
	}
	if f.renewEvery != nil && (o.RenewEvery != 0 || o.PassZeros) {
		opts = append(opts, f.renewEvery(o.RenewEvery))
	}
	if f.requestTimeout != nil && (o.RequestTimeout != 0 || o.PassZeros) {
		opts = append(opts, f.requestTimeout(o.RequestTimeout))
	}
	if f.maxHold != nil && (o.MaxHold != 0 || o.PassZeros) {
		opts = append(opts, f.maxHold(o.MaxHold))
	}
	return opts
}
