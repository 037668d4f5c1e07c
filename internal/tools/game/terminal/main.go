// Terminal plays "Break this lock" in a terminal: make play CH=02. Without a chapter, it opens the
// web version.
package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/game"
)

// Relative to the repository's root, where make runs this command.
const (
	pageFile   = "docs/play/index.html"
	levelsFile = "docs/play/levels.js"
)

func main() {
	if len(os.Args) < 2 || os.Args[1] == "" {
		openPage()
		return
	}
	levels, err := game.Read(levelsFile)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	chapter := "0" + strings.TrimPrefix(os.Args[1], "0") // accepts 2 as well as 02
	first := slices.IndexFunc(levels, func(l game.Level) bool { return l.Chapter() == chapter })
	if first < 0 {
		fmt.Fprintf(os.Stderr, "No level uses lock %s. Choose one of %s.\n", os.Args[1],
			strings.Join(chapters(levels), ", "))
		os.Exit(1)
	}
	playFrom(levels, first, os.Stdin, os.Stdout)
}

// chapters lists the chapters that have a level.
func chapters(levels []game.Level) []string {
	var numbers []string
	for _, l := range levels {
		numbers = append(numbers, l.Chapter())
	}
	return slices.Compact(numbers)
}

// openPage prints the page's path and, on a desktop, opens it in a browser.
func openPage() {
	path, err := filepath.Abs(pageFile)
	if err != nil {
		path = pageFile
	}
	fmt.Println("Open this in a browser:", path)
	fmt.Println("Or play in the terminal: make play CH=01")
	var open *exec.Cmd
	switch {
	case runtime.GOOS == "darwin":
		open = exec.Command("open", path)
	case runtime.GOOS == "windows":
		open = exec.Command("rundll32", "url.dll,FileProtocolHandler", path)
	case os.Getenv("DISPLAY") != "" || os.Getenv("WAYLAND_DISPLAY") != "":
		open = exec.Command("xdg-open", path)
	default:
		return
	}
	_ = open.Start() // best effort: the path is already printed
}
