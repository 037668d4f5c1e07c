package main

import "syscall"

// detached starts a process without a console, out of reach of Ctrl-C.
func detached() *syscall.SysProcAttr {
	const detachedProcess = 0x8 // DETACHED_PROCESS, which package syscall does not define
	return &syscall.SysProcAttr{CreationFlags: detachedProcess}
}
