package copylock

import (
	"path/filepath"
	"slices"

	"golang.org/x/mod/modfile"

	"example.com/redislock/internal/tools/gosource"
)

// setupCommands returns the commands that make a module build after its go.mod has changed.
func setupCommands(moduleRoot string) []string {
	workspace := enclosingWorkspace(moduleRoot)
	switch {
	case workspace == "":
		return moduleCommands(moduleRoot)
	case workspaceUses(workspace, moduleRoot):
		return workspaceCommands(workspace, moduleRoot)
	default:
		return append([]string{"export GOWORK=off"}, moduleCommands(moduleRoot)...)
	}
}

func moduleCommands(moduleRoot string) []string {
	if isVendored(moduleRoot) {
		return []string{"go mod tidy", "go mod vendor"}
	}
	return []string{"go mod tidy"}
}

func workspaceCommands(workspace, moduleRoot string) []string {
	commands := []string{
		"go mod tidy -e", // It cannot download the workspace's unpublished modules.
		"go work use",    // This raises go.work's own go line.
	}
	if isVendored(workspace) {
		commands = append(commands, "go work vendor")
	}
	if moduleRoot != workspace && isVendored(moduleRoot) {
		commands = append(commands, "GOWORK=off go mod vendor")
	}
	return commands
}

func isVendored(dir string) bool { return exists(filepath.Join(dir, "vendor", "modules.txt")) }

// enclosingWorkspace returns the nearest directory at or above dir that has a go.work, or "".
func enclosingWorkspace(dir string) string {
	for !exists(filepath.Join(dir, "go.work")) {
		if dir == filepath.Dir(dir) {
			return ""
		}
		dir = filepath.Dir(dir)
	}
	return dir
}

// workspaceUses reports whether the workspace's go.work is valid and lists the module.
func workspaceUses(workspace, moduleRoot string) bool {
	text, err := gosource.ReadText(filepath.Join(workspace, "go.work"))
	if err != nil {
		return false
	}
	work, err := modfile.ParseWork("go.work", []byte(text), nil)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(work.Use, func(use *modfile.Use) bool {
		if filepath.IsAbs(use.Path) {
			return sameFile(use.Path, moduleRoot)
		}
		return sameFile(filepath.Join(workspace, use.Path), moduleRoot)
	})
}
