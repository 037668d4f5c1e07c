//go:build !race

package sim

// RaceDetector reports whether the race detector is enabled. It slows a simulation about tenfold,
// so tests use it to choose smaller searches.
const RaceDetector = false
