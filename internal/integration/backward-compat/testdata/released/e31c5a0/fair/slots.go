package fair

import (
	"strconv"
	"strings"
)

// beside names a key that falls into the cluster slot of the lock's key, whatever braces the name has:
// Redis hashes what stands between the first "{" and the next "}", if anything does, and else the whole key.
func beside(what, key string) string {
	lock := redisKey(key)
	if tag(lock) != lock {
		return what + lock
	}
	if !strings.Contains(lock, "}") {
		return what + "{" + lock + "}"
	}
	wanted := slot(lock)
	for i := 0; ; i++ { // a tag can't contain "}", so look for another one with the same slot
		if t := strconv.Itoa(i); slot(t) == wanted {
			return what + "{" + t + "}" + lock
		}
	}
}

// tag returns the part of a key that Redis Cluster hashes.
func tag(key string) string {
	if _, rest, found := strings.Cut(key, "{"); found {
		if t, _, closed := strings.Cut(rest, "}"); closed && t != "" {
			return t
		}
	}
	return key
}

// slot is the cluster slot of a text without a tag: its CRC16 (XMODEM) modulo 16384.
func slot(text string) uint16 {
	var crc uint16
	for _, b := range []byte(text) {
		crc ^= uint16(b) << 8
		for range 8 {
			if carry := crc & 0x8000; carry != 0 {
				crc = crc<<1 ^ 0x1021
			} else {
				crc <<= 1
			}
		}
	}
	return crc % 16384
}
