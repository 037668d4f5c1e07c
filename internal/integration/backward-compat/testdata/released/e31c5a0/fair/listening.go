package fair

import (
	"context"
	"errors"
	"fmt"
	"net"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// ear is how a process hears whose turn it is: one connection, which has subscribed to a channel of its own.
type ear struct {
	channel string
	ready   chan struct{}          // closed when it hears, or knows that it can't
	deaf    bool                   // it can't: its waiters only ask from time to time
	waiters map[string]chan string // by the names of their places
	places  int                    // so many have had a name
}

// ears has one for each client with which somebody waits, however many Lockers there are.
var ears = struct {
	sync.Mutex // guards all ears, too
	of         map[redis.UniversalClient]*ear
}{of: map[redis.UniversalClient]*ear{}}

// idleTime is how long an ear stays when nobody waits any more.
const idleTime = time.Minute

// checkTime is how long an ear hears nothing before it looks whether it still can.
const checkTime = 3 * time.Second

// listening returns the client's ear if it is ready.
func listening(rdb redis.UniversalClient) *ear {
	ears.Lock()
	defer ears.Unlock()
	if !reflect.ValueOf(rdb).Comparable() || ears.of[rdb] == nil {
		return nil
	}
	select {
	case <-ears.of[rdb].ready:
		return ears.of[rdb]
	default:
		return nil
	}
}

// listen returns the client's ear as soon as it is ready.
func listen(ctx context.Context, rdb redis.UniversalClient) (*ear, error) {
	channel, err := newToken()
	if err != nil {
		return nil, err
	}
	e := &ear{channel: channel, ready: make(chan struct{}), waiters: map[string]chan string{}}
	ears.Lock()
	if !reflect.ValueOf(rdb).Comparable() { // it can't be found again
		e.deaf = true
		close(e.ready)
	} else if known := ears.of[rdb]; known != nil {
		e = known
	} else {
		ears.of[rdb] = e
		inBackground(func() error { return e.hear(rdb) })
	}
	ears.Unlock()
	select {
	case <-e.ready:
	case <-ctx.Done():
	}
	return e, ended(ctx)
}

// hear brings messages to the waiters, until nobody has waited for a while.
func (e *ear) hear(rdb redis.UniversalClient) error {
	news := rdb.Subscribe(context.Background(), "wake:"+e.channel)
	defer func() { _ = news.Close() }()
	_, err := news.ReceiveTimeout(context.Background(), time.Second)
	e.deaf = err != nil
	close(e.ready)
	if e.deaf {
		time.AfterFunc(idleTime, func() { e.close(rdb) }) // then somebody may try again
		return err
	}
	for last := time.Now(); ; {
		message, err := news.ReceiveTimeout(context.Background(), checkTime)
		var silence net.Error
		switch heard, yes := message.(*redis.Message); {
		case yes:
			last = time.Now()
			e.tell(heard.Payload)
		case errors.Is(err, redis.ErrClosed): // the client is closed
			e.close(rdb)
			return nil
		case errors.As(err, &silence) && silence.Timeout():
			if time.Since(last) > idleTime && e.closeIfIdle(rdb) {
				return nil
			}
			_ = news.Ping(context.Background()) // a connection that is broken says so, and the next ReceiveTimeout makes another
		case err != nil:
			time.Sleep(checkTime / 30)
		}
	}
}

// close lets the next waiter open another ear.
func (e *ear) close(rdb redis.UniversalClient) {
	ears.Lock()
	defer ears.Unlock()
	delete(ears.of, rdb)
}

func (e *ear) closeIfIdle(rdb redis.UniversalClient) bool {
	ears.Lock()
	defer ears.Unlock()
	if len(e.waiters) == 0 {
		delete(ears.of, rdb)
	}
	return len(e.waiters) == 0
}

// join gives a waiter the name of its place. The name begins with the channel, if there is one.
func (e *ear) join() (name string, news <-chan string) {
	ears.Lock()
	defer ears.Unlock()
	e.places++
	name = fmt.Sprintf("%s:%d", e.channel, e.places)
	if e.deaf {
		name = fmt.Sprintf("%s-%d", e.channel, e.places)
	}
	call := make(chan string, 1)
	e.waiters[name] = call
	return name, call
}

// tell brings a message to a waiter, and lets it begin before the caller goes on.
func (e *ear) tell(message string) {
	name, token, _ := strings.Cut(message, " ")
	ears.Lock()
	waiter := e.waiters[name]
	ears.Unlock()
	select {
	case waiter <- token:
		runtime.Gosched()
	default: // it is about to ask, or has left
	}
}

func (e *ear) leave(name string) {
	ears.Lock()
	defer ears.Unlock()
	delete(e.waiters, name)
}
