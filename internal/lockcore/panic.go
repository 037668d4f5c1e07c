package lockcore

import (
	"errors"
	"fmt"
)

// panicError carries a panic from one of the lock's goroutines to the caller. Client hooks run
// in those goroutines, where a panic would bypass the caller's recover and crash the process.
// Where no caller is waiting, as in a scheduled renewal, it counts as an ordinary failure.
type panicError struct{ value any }

func (e panicError) Error() string { return fmt.Sprintf("a client hook panicked: %v", e.value) }

// IsPanic reports whether err carries a panic.
func IsPanic(err error) bool {
	return errors.As(err, new(panicError))
}

// CapturePanic, when deferred, turns a panic into a panicError in *err.
func CapturePanic(err *error) {
	if value := recover(); value != nil {
		*err = panicError{value}
	}
}

// RethrowPanic resumes the panic that err carries, if any, in the caller's goroutine.
func RethrowPanic(err error) {
	var p panicError
	if errors.As(err, &p) {
		panic(p.value)
	}
}
