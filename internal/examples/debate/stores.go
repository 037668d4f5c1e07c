package debate

import (
	"errors"
	"sync"
)

var errStaleWrite = errors.New("stale write: another client has claimed the value")

// fencedStore is Kleppmann's design: it rejects fencing tokens below the highest it has seen.
type fencedStore struct {
	mu      sync.Mutex
	highest int64
	value   int
}

// read also records the token, so that an older holder cannot write after this read.
func (s *fencedStore) read(token int64) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.highest = max(s.highest, token)
	return s.value
}

func (s *fencedStore) write(token int64, value int) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if token < s.highest {
		return errStaleWrite
	}
	s.highest = token
	s.value = value
	return nil
}

// casStore is Sanfilippo's design: compare-and-set on the random token of the last reader.
type casStore struct {
	mu    sync.Mutex
	token string
	value int
}

func (s *casStore) read(token string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.token = token
	return s.value
}

func (s *casStore) write(token string, value int) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.token != token {
		return errStaleWrite
	}
	s.value = value
	return nil
}
