package copylock

import (
	"fmt"
	"strings"

	"example.com/redislock/internal/harness/term"
)

// These identify a kind of lock.
const (
	hashMarker   = `'HSET', key, token`      // chapter 05's lock.go
	quorumMarker = `[]redis.UniversalClient` // the nodes of locks 06 and 07
)

const unknownKeysWarning = "WARNING: the Redis keys may change, because %s. " +
	"Before you deploy, compare the old keys with the new, and repeat any edit that affects them."

const twoHolders = `With different keys, an old and a new process can both acquire the same lock.
To change keys safely, see "Changing the key" in docs/migrating.md.
`

const newTypeWarning = `
WARNING: chapter 05's lock.go stores a hash. If it shares a key with another
kind of lock during your deployment, contended calls can fail with WRONGTYPE.
To avoid that, see "Changing the key" in docs/migrating.md.
`

const newNodesWarning = `
WARNING: the Redis nodes may change. Locks 06 and 07 use a quorum of nodes, and
the others use one. With different nodes, an old and a new process can both
acquire the same lock, even if its key is the same.
Before you deploy, see "Changing the nodes" in docs/migrating.md.
`

func (p *plan) warnings() string { return keyWarning(p.earlier) + storageWarning(p.earlier, p.bundle) }

// keyWarning returns "" unless the copy may have other keys than the code that it displaces.
func keyWarning(earlier earlierLock) string {
	if earlier.doubt == "" || earlier.library != "" { // The library may be for other locks.
		return ""
	}
	return "\n" + term.Wrap(fmt.Sprintf(unknownKeysWarning, earlier.doubt), "") + twoHolders
}

// storageWarning returns "" unless the copy may use another Redis type or other nodes than the code
// that it displaces.
func storageWarning(earlier earlierLock, b *bundle) (warning string) {
	if b.has(earlier.files) {
		return ""
	}
	oldCode, newCode := joinCode(earlier.files), joinCode(b.files)
	if strings.Contains(oldCode, hashMarker) != strings.Contains(newCode, hashMarker) {
		warning += newTypeWarning
	}
	if strings.Contains(oldCode, quorumMarker) != strings.Contains(newCode, quorumMarker) {
		warning += newNodesWarning
	}
	return warning
}
