// Package realservers tests what the simulator cannot show. The tests in this folder cover Lua
// scripts, ACLs, full memory, crashes, cluster slots, split brain, a writable replica, kinds of client, hung
// servers, maintenance and load. Larger suites have their own folders:
//
//	contract             the conformance suite
//	fair                 the fair lock's queue and pub/sub
//	hooks-and-routing    go-redis hooks and cluster routing, on each supported go-redis version
//	recovery-time        how long deployments, failovers and restarts delay holders and waiters
//	safety-under-faults  the locks and the recommended settings, for each topology and fault
//	sql-transactions     the order of lock and transaction, on PostgreSQL
//
// A test is skipped if its server is not installed. REDISLOCK_LONG=1 enables the slow tests.
package realservers
