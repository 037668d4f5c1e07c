package fair

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/lockcore"
)

const (
	// healthCheckInterval is how long a subscription may be silent before it is pinged.
	healthCheckInterval = 3 * time.Second

	// pubSubTimeout is how long Redis may take to confirm a subscription or answer a ping.
	pubSubTimeout = 2 * time.Second

	// resubscribeDelay is the time between the end of one subscription and the next.
	resubscribeDelay = time.Second

	// idleTimeout is how long a subscription without waiters stays open after its last wake-up.
	idleTimeout = time.Minute
)

// A subscriber receives the wake-ups for all waiters of one client, on the channel "wake:<id>".
// A wake-up only means "try now", so one that is lost, late or duplicated can only cost time.
type subscriber struct {
	rdb     redis.UniversalClient
	key     subscriberKey
	id      string
	running bool // guarded by the registry's mutex

	// missedWakeup is set when a waiter finds the lock free by polling. The connection may then
	// lead to a former primary, which answers pings but no longer receives the messages.
	missedWakeup atomic.Bool

	mu      sync.Mutex                 // guards the fields below
	waiters map[string]chan<- struct{} // by waiter ID
	lastSeq int
}

// listen subscribes, and delivers wake-ups until the subscription fails or is no longer needed.
func (s *subscriber) listen() (err error) {
	defer lockcore.CapturePanic(&err)

	ctx, cancel := context.WithTimeout(context.Background(), pubSubTimeout)
	defer cancel()
	pubsub := s.rdb.Subscribe(ctx, "wake:"+s.id)
	err = s.receiveLoop(pubsub)
	// Close is not deferred: after a panic in a hook, go-redis may still hold the PubSub's mutex.
	return errors.Join(err, pubsub.Close())
}

func (s *subscriber) receiveLoop(pubsub *redis.PubSub) error {
	if err := s.receive(pubsub, pubSubTimeout); err != nil { // the confirmation
		return err
	}
	lastMessage := time.Now()
	for s.hasWaiters() || time.Since(lastMessage) < idleTimeout {
		err := s.receive(pubsub, healthCheckInterval)
		if err == nil {
			lastMessage = time.Now()
			continue
		}
		if !lockcore.IsTimeout(err) {
			return err
		}
		if err := s.checkHealth(pubsub); err != nil {
			return err
		}
	}
	return nil
}

// receive waits for one message and handles it.
func (s *subscriber) receive(pubsub *redis.PubSub, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout) // also bounds a reconnect
	defer cancel()
	msg, err := pubsub.ReceiveTimeout(ctx, timeout)
	if err != nil {
		return err
	}
	switch msg := msg.(type) {
	case *redis.Subscription:
		s.missedWakeup.Store(false)
		s.wakeAll() // anything published before now was lost
	case *redis.Message:
		s.missedWakeup.Store(false)
		waiterID, _, _ := strings.Cut(msg.Payload, " ") // earlier versions append the reservation
		s.wake(waiterID)
	}
	return nil
}

// checkHealth returns an error if a silent subscription should be replaced.
func (s *subscriber) checkHealth(pubsub *redis.PubSub) error {
	if s.missedWakeup.Load() {
		return errors.New("wake-ups are not arriving")
	}
	if err := pubsub.Ping(context.Background()); err != nil {
		return err
	}
	return s.receive(pubsub, pubSubTimeout)
}

// addWaiter returns the new waiter's ID. It starts with the subscriber's ID, which tells
// queuedReleaseScript where to publish.
func (s *subscriber) addWaiter(wakeup chan<- struct{}) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastSeq++
	id := s.id + ":" + strconv.Itoa(s.lastSeq)
	s.waiters[id] = wakeup
	return id
}

func (s *subscriber) removeWaiter(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.waiters, id)
}

func (s *subscriber) hasWaiters() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.waiters) > 0
}

func (s *subscriber) wake(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if wakeup, ok := s.waiters[id]; ok {
		notify(wakeup)
	}
}

func (s *subscriber) wakeAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, wakeup := range s.waiters {
		notify(wakeup)
	}
}

// notify sends a wake-up, unless one is pending already.
func notify(wakeup chan<- struct{}) {
	select {
	case wakeup <- struct{}{}:
	default:
	}
}
