package locktest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
)

// FromDo adapts a lock whose API runs a function under the lock. do must not wait for a busy lock.
// The context that it passes to work becomes [Lock.Lost], and Unlock makes work return.
func FromDo(do func(ctx context.Context, work func(context.Context) error) error) TryLock {
	return func(ctx context.Context) (Lock, error) {
		entered := make(chan context.Context)
		finish := make(chan struct{})
		result := make(chan error, 1)
		panicked := make(chan string, 1) // passed on, so that it does not end the test binary
		go func() {
			defer func() {
				if value := recover(); value != nil {
					panicked <- fmt.Sprintf("%v\n\n%s", value, debug.Stack())
				}
			}()
			result <- do(ctx, func(held context.Context) error {
				entered <- held
				<-finish
				return nil
			})
		}()
		select {
		case report := <-panicked:
			panic(report)
		case err := <-result:
			return Lock{}, cmp.Or(err, errors.New("the work was not run"))
		case held := <-entered:
			unlock := func(context.Context) error {
				close(finish)
				select {
				case report := <-panicked:
					panic(report)
				case err := <-result:
					return err
				}
			}
			return Lock{Unlock: unlock, Lost: held.Done()}, nil
		}
	}
}
