package reentrant

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"io"
	"time"
)

// newToken returns a value that identifies one acquisition. If the holder has a name, the token
// also contains that name and the current time.
func newToken(holder string) (string, error) {
	id, err := randomID()
	if err != nil {
		return "", err
	}
	if holder == "" {
		return id, nil
	}
	return id + " " + holder + " " + time.Now().UTC().Format(time.RFC3339), nil
}

// randomID returns 128 random bits in hexadecimal.
func randomID() (string, error) {
	var b [16]byte
	// rand.Read would crash the process instead of returning an error.
	if _, err := io.ReadFull(rand.Reader, b[:]); err != nil {
		return "", fmt.Errorf("lock token: %w", err)
	}
	return hex.EncodeToString(b[:]), nil
}
