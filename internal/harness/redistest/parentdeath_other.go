//go:build !linux

package redistest

import "os/exec"

// tieToParent does nothing, because only Linux can kill a process when its parent dies.
func tieToParent(*exec.Cmd) {}
