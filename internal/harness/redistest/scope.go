package redistest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
)

// Scope implements [T] for programs such as the demo. It collects errors and runs cleanups.
type Scope struct {
	Root string // the parent of all temporary directories

	mu       sync.Mutex
	cleanups []func()
	errs     []error
}

var _ T = (*Scope)(nil)

// maxErrors keeps an error that repeats from flooding the output.
const maxErrors = 10

// errFatal is the panic value with which Fatal unwinds to WithScope.
var errFatal = errors.New("redistest: fatal error")

// WithScope calls fn and then runs the cleanups, whether fn returns, fails or panics. It removes
// the temporary directories unless keepFiles is true.
func WithScope(keepFiles bool, fn func(*Scope) error) (err error) {
	root, err := os.MkdirTemp("", "redistest-")
	if err != nil {
		return err
	}
	s := &Scope{Root: root}
	defer func() {
		panicked := recover()
		if err != nil {
			s.Errorf("%w", err) // cleanups may call Failed
		}
		s.runCleanups()
		if !keepFiles {
			_ = os.RemoveAll(root)
		}
		if panicked != nil && panicked != errFatal {
			panic(panicked)
		}
		err = errors.Join(s.errs...)
	}()
	return fn(s)
}

func (s *Scope) runCleanups() {
	for len(s.cleanups) > 0 {
		last := len(s.cleanups) - 1
		f := s.cleanups[last]
		s.cleanups = s.cleanups[:last]
		f()
	}
}

// Cleanup registers f to run when the scope ends. Cleanups run in reverse order.
func (s *Scope) Cleanup(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cleanups = append(s.cleanups, f)
}

// TempDir creates a temporary directory.
func (s *Scope) TempDir() string {
	dir, err := os.MkdirTemp(s.Root, "server-")
	if err != nil {
		s.Fatal(err)
	}
	return dir
}

// Failed reports whether there has been an error.
func (s *Scope) Failed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.errs) > 0
}

// Errorf records an error for WithScope to return. Only the first maxErrors are kept.
func (s *Scope) Errorf(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.errs) < maxErrors {
		s.errs = append(s.errs, fmt.Errorf(format, args...))
	}
}

// Fatalf records an error and ends the scope. Call it only on the goroutine of WithScope.
func (s *Scope) Fatalf(format string, args ...any) {
	s.Errorf(format, args...)
	panic(errFatal)
}

// Logf appends to servers.log in Root.
func (s *Scope) Logf(format string, args ...any) {
	path := filepath.Join(s.Root, "servers.log")
	log, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return
	}
	defer log.Close()
	fmt.Fprintf(log, format+"\n", args...)
}

// Fatal is Fatalf without a format.
func (s *Scope) Fatal(args ...any) { s.Fatalf("%s", fmt.Sprint(args...)) }

// Skip is the same as Fatal, because a program cannot skip its work.
func (s *Scope) Skip(args ...any) { s.Fatal(args...) }

// Helper does nothing.
func (s *Scope) Helper() {}
