package copylock

import "fmt"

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

const lostOptionWarning = `
WARNING: lock.go has no WithKeyPrefix. The keys change unless KEY_PREFIX is what
your code passes to that option, or else %q.
` + twoHolders

// warnings returns "" unless the copy replaces a lock whose keys, type or nodes may differ.
func (p *plan) warnings() (text string) {
	if !p.replacesLock() {
		return ""
	}
	before, after := p.dest.copied.lock, p.bundle.lock
	if before.storesHash() != after.storesHash() {
		text += newTypeWarning
	}
	if before.hasQuorum() != after.hasQuorum() {
		text += newNodesWarning
	}
	if p.losesPrefixOption() {
		text += fmt.Sprintf(lostOptionWarning, p.dest.copied.prefix)
	}
	return text
}

// losesPrefixOption reports whether a lock.go replaces a production lock.
func (p *plan) losesPrefixOption() bool {
	return p.dest.copied.lock.isProduction() && !p.bundle.lock.isProduction()
}
