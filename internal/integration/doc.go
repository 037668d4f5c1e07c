// Package integration holds the tests that are too slow or too detailed for a chapter's folder.
//
// On real servers:
//
//	contract             the conformance suite, and its load and stress cases at full size
//	hooks-and-routing    go-redis hooks and cluster routing, on each supported go-redis version
//	realredis            ACLs, eviction, split brain, hung servers, load, the fair lock's pub/sub
//	recovery-time        how long deployments, failovers and restarts delay holders and waiters
//	safety-under-faults  the locks and the recommended settings, for each topology and fault
//	sql-transactions     the order of lock and transaction, on PostgreSQL
//
// Mostly in virtual time or on miniredis:
//
//	NN-chapter           model checking for a chapter's locks; the production lock's corner cases
//	backward-compat      compatibility with released versions
//	password-leaks       no password appears in errors or logs
//
// A test is skipped if its server is not installed. REDISLOCK_LONG=1 enables the slow tests.
package integration
