// Package levelgen runs every schedule of the game's levels against the real locks. It is driven by
// its tests, because virtual time needs a testing.T.
package levelgen
