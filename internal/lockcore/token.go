package lockcore

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"io"
	"regexp"
	"time"
)

// unsafeHolderChars matches the characters that may not appear in a holder's name.
var unsafeHolderChars = regexp.MustCompile(`[^\w.:/@-]`)

// NewToken returns a value that identifies one acquisition. If the holder has a name, the token
// also contains that name and the current time.
func (o *Options) NewToken() (string, error) {
	id, err := RandomID()
	if err != nil {
		return "", err
	}
	if o.Holder == "" {
		return id, nil
	}
	holder := unsafeHolderChars.ReplaceAllString(o.Holder, "_")
	return id + " " + holder + " " + time.Now().UTC().Format(time.RFC3339), nil
}

// RandomID returns 128 random bits in hexadecimal.
func RandomID() (string, error) {
	var b [16]byte
	// rand.Read would crash the process instead of returning an error.
	if _, err := io.ReadFull(rand.Reader, b[:]); err != nil {
		return "", fmt.Errorf("lock token: %w", err)
	}
	return hex.EncodeToString(b[:]), nil
}
