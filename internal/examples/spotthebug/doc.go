// Package spotthebug contains the code of docs/spot-the-bug.md: short, plausible functions with a
// deliberate bug, each followed by its fix. The tests reproduce the bug and verify the fix.
//
// Do not copy this code. The complete locks are in the numbered chapters.
package spotthebug
