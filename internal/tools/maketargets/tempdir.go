package main

import (
	"os"
	"os/signal"
	"syscall"
)

// withTempDir runs fn with a private temporary directory for this process and its children. The
// directory is removed even after Ctrl-C or a closed pager, when deferred calls do not run.
func withTempDir(fn func() error) error {
	dir, err := os.MkdirTemp("", "redislock-make-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGPIPE)
	go func() {
		<-signals
		_ = os.RemoveAll(dir)
		os.Exit(1)
	}()

	for _, name := range []string{"TMPDIR", "TMP"} { // TMP is for Windows
		if err := os.Setenv(name, dir); err != nil {
			return err
		}
	}
	return fn()
}
