// Package interview contains the classic Redis lock in ten lines, and solves two problems that look
// as if they need a lock and do not.
//
// The code is for reading. A chapter's lock.go adds waiting, input validation and the handling of
// lost replies.
package interview
