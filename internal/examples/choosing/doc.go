// Package choosing holds the tested examples of docs/choosing.md: alternatives to a distributed
// lock in Redis and SQL, leader election, and acquiring several locks without deadlock.
package choosing
