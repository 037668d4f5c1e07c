package fair

import (
	"reflect"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/lockcore"
)

// subscribers is shared by all Lockers, so that a client needs only one pub/sub connection even if
// the program creates a Locker for each request.
var subscribers = registry{byKey: make(map[subscriberKey]*subscriber)}

// A registry holds each subscriber for as long as it has waiters or is running.
type registry struct {
	mu    sync.Mutex // acquired before any subscriber's mutex
	byKey map[subscriberKey]*subscriber
}

// A subscriberKey identifies the Lockers that share a subscriber. Exactly one field is set.
type subscriberKey struct {
	client redis.UniversalClient
	locker *Locker // for a client whose type cannot be a map key
}

func newSubscriberKey(l *Locker) subscriberKey {
	if reflect.ValueOf(l.server.Client).Comparable() {
		return subscriberKey{client: l.server.Client}
	}
	return subscriberKey{locker: l}
}

// register adds a waiter to the Locker's subscriber, and returns that subscriber and the waiter's
// ID. It opens no connection, so an uncontended lock needs none.
func (r *registry) register(l *Locker, wakeup chan<- struct{}) (*subscriber, string, error) {
	key := newSubscriberKey(l)
	r.mu.Lock()
	defer r.mu.Unlock()
	sub, ok := r.byKey[key]
	if !ok {
		id, err := lockcore.RandomID()
		if err != nil {
			return nil, "", err
		}
		waiters := make(map[string]chan<- struct{})
		sub = &subscriber{rdb: l.server.Client, key: key, id: id, waiters: waiters}
		r.byKey[key] = sub
	}
	return sub, sub.addWaiter(wakeup), nil
}

// unregister removes a waiter.
func (r *registry) unregister(sub *subscriber, waiterID string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	sub.removeWaiter(waiterID)
	if !sub.running && !sub.hasWaiters() {
		delete(r.byKey, sub.key)
	}
}

// start subscribes in the background, unless the subscriber is running already.
func (r *registry) start(sub *subscriber) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !sub.running {
		sub.running = true
		go r.run(sub)
	}
}

// run serves one subscription and then schedules the next, for as long as there are waiters.
// It uses a timer instead of sleeping, so that no goroutine outlives a closed client.
func (r *registry) run(sub *subscriber) {
	if r.removeIfUnused(sub) {
		return
	}
	_ = sub.listen() // whatever went wrong, the waiters poll until the next subscription
	time.AfterFunc(resubscribeDelay, func() { r.run(sub) })
}

// removeIfUnused removes the subscriber if it has no waiters, and reports whether it did.
func (r *registry) removeIfUnused(sub *subscriber) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if sub.hasWaiters() {
		return false
	}
	delete(r.byKey, sub.key)
	return true
}
