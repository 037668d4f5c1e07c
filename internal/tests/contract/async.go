package contract

import (
	"errors"
	"sync"
	"time"
)

// async starts f on a new goroutine and returns a function that waits for its result.
func async(f func() error) (wait func() error) {
	err := errors.New("the call was stopped by a failed assertion")
	var wg sync.WaitGroup
	wg.Go(func() { err = f() })
	return func() error {
		wg.Wait()
		return err
	}
}

// eventually polls the condition for up to ten seconds and reports whether it became true.
func eventually(condition func() bool) bool {
	ticker := time.NewTicker(time.Millisecond)
	defer ticker.Stop()
	deadline := time.Now().Add(10 * time.Second)
	for time.Now().Before(deadline) {
		if condition() {
			return true
		}
		<-ticker.C
	}
	return condition()
}
