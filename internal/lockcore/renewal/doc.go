// Package renewal keeps a lease alive with a watchdog, and reports its loss through a context.
//
// # Limits
//
// These apply to every production lock that renews its lease:
//
//   - After a pause, the lock's own context reports the loss at once, but contexts derived from it
//     only when a timer has run. A suspend of the machine may stop the monotonic clock
//     (go.dev/issue/24595), and the loss is then noticed only when a renewal reaches Redis or the
//     remaining lease has passed.
//   - A renewal waits for up to a third of the remaining lease, or the request timeout if that is
//     longer. With a slower Redis or an overloaded process, the holder loses the lock. On a single
//     Redis, a short WithRenewEvery shortens that wait.
//   - An Extend that fails may still set its TTL, which stays until two more renewals have succeeded.
//   - A lock that is never released is renewed forever, unless WithMaxHold is set.
//
// Start reading at watchdog.go and context.go.
package renewal
