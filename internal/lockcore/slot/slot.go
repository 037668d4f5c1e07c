// Package slot names keys that Redis Cluster stores in the same slot as a lock's key.
package slot

import (
	"strconv"
	"strings"
)

// CompanionKey returns a key that starts with prefix and is in the same Redis Cluster slot as
// lockKey, so that one script can use both. Different lock keys have different companions.
// The result is a stored format: changing it would separate old clients from new ones.
func CompanionKey(prefix, lockKey string) string {
	tag := hashTag(lockKey)
	switch {
	case tag != "" && strings.HasPrefix(lockKey, "{"):
		// Repeat the tag, or "{a}" would have the same companion as "a".
		return prefix + "{" + tag + "}" + lockKey
	case tag != "":
		return prefix + lockKey
	case !strings.Contains(lockKey, "}"):
		return prefix + "{" + lockKey + "}"
	default:
		// A tag cannot contain "}", so use another string that hashes to the same slot.
		return prefix + "{" + tagForSlot(hashSlot(lockKey)) + "}" + lockKey
	}
}

// IsCompanionKey reports whether key could be the result of CompanionKey with the given prefix.
func IsCompanionKey(prefix, key string) bool {
	return strings.HasPrefix(key, prefix) && hashTag(key) != ""
}

// hashTag returns the text between the first "{" of key and the next "}". Redis Cluster hashes only
// that text, or the whole key if it is empty.
func hashTag(key string) string {
	_, rest, _ := strings.Cut(key, "{")
	tag, _, closed := strings.Cut(rest, "}")
	if !closed {
		return ""
	}
	return tag
}

// tagForSlot returns the smallest decimal number that hashes to slot. Every slot has one below
// 110,000.
func tagForSlot(slot uint16) string {
	for i := 0; ; i++ {
		if tag := strconv.Itoa(i); hashSlot(tag) == slot {
			return tag
		}
	}
}

// hashSlot returns the cluster slot of s: its CRC-16/XMODEM modulo the number of slots.
func hashSlot(s string) uint16 {
	const (
		polynomial = 0x1021
		slots      = 16384
	)
	var crc uint16
	for _, b := range []byte(s) {
		crc ^= uint16(b) << 8
		for range 8 {
			if crc&0x8000 != 0 {
				crc = crc<<1 ^ polynomial
			} else {
				crc <<= 1
			}
		}
	}
	return crc % slots
}
