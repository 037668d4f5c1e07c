// Package contract is the conformance suite that every production lock must pass.
//
// Each case injects a fault and asserts what the lock's methods return. After every case the suite
// also checks Redis: each holder still has its key, and no other key is left behind (see
// assertRedisState). A case's name starts with the ID of its fault in docs/faults.md, if it has
// one.
//
// [Run] and [RunRenewal] use the simulator and virtual time. [RunOnRealRedis] repeats the cases
// that do not depend on exact timing against redis-server, behind a fault-injecting proxy.
//
// The cases are grouped by topic, one file for each list in commonCases and watchdogCases. A case
// receives a fixture, creates clients from it, and injects faults through the fixture's server or
// a client's link.
//
// A failing case prints its description and its timeline. To see them for passing cases:
//
//	go test ./03-safe-release/production -v -run TestContract/A1_ -timelines
package contract

import (
	"slices"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
)

var (
	// commonCases apply to every lock.
	commonCases = slices.Concat(acquireCases, waitCases, maxWaitCases, releaseCases,
		releaseOutcomeCases, releaseRetryCases, doCases, outageCases, ambiguousCases, hookCases,
		inputCases, zeroOptionCases, failedPrimaryCases, loadCases(quickLoad),
		deadShardCases(quickLoad.outage))

	// watchdogCases apply to the locks that renew their lease.
	watchdogCases = slices.Concat(renewalCases, deadlineCases, extendCases, renewalUnlockCases,
		stressCases)
)

// testCase is one guarantee and its test.
type testCase struct {
	name        string
	description string
	since       string                   // "04" if production lock 03 lacks this guarantee
	only        environment              // set if the case needs a particular environment
	skip        func(locks.Chapter) bool // reports whether a lock is exempt; may be nil
	run         func(t *fixture)
}

// environment is what a case runs against.
type environment int

const (
	anyRedis    environment = iota
	virtualTime             // the simulator
	realRedis               // a redis-server process
	wallClock               // real time and no server
)

// usesQuorum reports whether the lock has several nodes. Such a lock sends each node one command
// at a time, so an unanswered command delays the following ones.
func usesQuorum(ch locks.Chapter) bool { return ch.Nodes > 1 }

// usesQueue reports whether the lock's waiters are notified, so that they need not poll with
// exponential backoff.
func usesQueue(ch locks.Chapter) bool { return ch.HasQueue }

func tooSlowForRaceDetector(locks.Chapter) bool { return sim.RaceDetector }

func (c testCase) appliesTo(ch locks.Chapter) bool {
	if c.skip != nil && c.skip(ch) {
		return false
	}
	return ch.Number() >= c.since
}

// selectCases returns the cases that apply to ch and can run in one of the environments.
func selectCases(all []testCase, ch locks.Chapter, environments ...environment) []testCase {
	var selected []testCase
	for _, c := range all {
		if c.appliesTo(ch) && (c.only == anyRedis || slices.Contains(environments, c.only)) {
			selected = append(selected, c)
		}
	}
	return selected
}

// scaled chooses a number, such as a repetition count, to suit the much slower race detector.
func scaled(normal, withRaceDetector int) int {
	if sim.RaceDetector {
		return withRaceDetector
	}
	return normal
}
