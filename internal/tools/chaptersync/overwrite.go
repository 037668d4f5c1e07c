package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
)

// backupRoot is ignored by git and by the go command.
const backupRoot = "_sync-backup"

// overwrite replaces a file's text. It first saves the old text, unless git can restore it.
func overwrite(path, text string, out io.Writer) error {
	old, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	committed, err := exec.Command("git", "show", "HEAD:./"+filepath.ToSlash(path)).Output()
	if err != nil || !bytes.Equal(old, committed) {
		backup, err := backUp(path, old)
		if err != nil {
			return fmt.Errorf("%s was not updated, because the backup failed: %w", path, err)
		}
		fmt.Fprintf(out, "saved the uncommitted %s as %s\n", path, backup)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		return err
	}
	fmt.Fprintln(out, "updated", path)
	return nil
}

// backUp numbers the backups of a file, so that one never overwrites another.
func backUp(path string, data []byte) (backup string, err error) {
	base := filepath.Join(backupRoot, path)
	if err := os.MkdirAll(filepath.Dir(base), 0o755); err != nil {
		return "", err
	}
	for n := 1; ; n++ {
		backup = fmt.Sprintf("%s.%d", filepath.ToSlash(base), n)
		if _, err := os.Lstat(backup); err != nil {
			return backup, os.WriteFile(backup, data, 0o644)
		}
	}
}
