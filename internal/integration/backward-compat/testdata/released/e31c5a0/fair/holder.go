package fair

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"time"
)

// WithHolder adds a name, for example that of the pod, and the time to each token: "7f3c… pod-7 2026-12-18T03:12:05Z". The token
// stands in the key, so "redis-cli GET lock:NAME" says who has the lock, and since when. What is no letter, digit or one of "-_.:/@"
// in the name becomes "_".
func WithHolder(name string) Option {
	name = regexp.MustCompile(`[^\w.:/@-]`).ReplaceAllString(name, "_")
	return func(l *Locker) { l.holder = name }
}

// namedToken returns a new token, and behind it the holder's name and the time, if there is a name.
func (l *Locker) namedToken() (string, error) {
	token, err := newToken()
	if l.holder != "" {
		token += " " + l.holder + " " + time.Now().UTC().Format(time.RFC3339)
	}
	return token, err
}

// FromContext returns the lock under which ctx runs, for example in the function of a Do. If there is none, it returns nil.
func FromContext(ctx context.Context) *Lock {
	lock, _ := ctx.Value((*Lock)(nil)).(*Lock)
	return lock
}

// into puts the lock into ctx. The type is the key: so a wrapper of the lock, such as a monitor, can do it, too.
func (lock *Lock) into(ctx context.Context) context.Context {
	return context.WithValue(ctx, (*Lock)(nil), lock)
}

// report adds to the error of a Do's function what has gone wrong with the lock. It is one line for a log, and names key and token:
// they lead to the key in Redis, and to the process that had it.
func (lock *Lock) report(err error, own ...error) error {
	if errors.Join(own...) == nil {
		return err
	}
	for _, more := range own {
		if err == nil {
			err = more
		} else if more != nil && !errors.Is(err, more) {
			err = fmt.Errorf("%w; %w", err, more)
		}
	}
	return fmt.Errorf("lock %q with token %s: %w", lock.key, lock.token, err)
}
