package setnxpx

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"io"
)

// randomID returns 128 random bits in hexadecimal.
func randomID() (string, error) {
	var b [16]byte
	// rand.Read would crash the process instead of returning an error.
	if _, err := io.ReadFull(rand.Reader, b[:]); err != nil {
		return "", fmt.Errorf("lock token: %w", err)
	}
	return hex.EncodeToString(b[:]), nil
}
