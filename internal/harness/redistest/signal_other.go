//go:build !unix

package redistest

import "os"

// On these systems, Start skips a test before it can call Hang. A program must check CanHang.
const noSignals = "redistest: Hang and Resume need SIGSTOP, which this system does not have"

// CanHang reports whether Hang and Resume work on this system.
const CanHang = false

func sendStop(*os.Process) error  { panic(noSignals) }
func sendCont(*os.Process) error  { panic(noSignals) }
func isStopped(int) (bool, error) { panic(noSignals) }
