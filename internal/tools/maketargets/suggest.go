package main

import (
	"errors"
	"strings"

	"example.com/redislock/internal/tools/gotest"
	"example.com/redislock/internal/tools/repo"
)

// suggest names the go command behind a make target. It returns an error, so that a script does not
// mistake the advice for a successful run.
func suggest(command string) error {
	const advice = "run this command instead, from the repository's root:\n  "
	return errors.New(advice + strings.TrimSpace(command))
}

// quickBuild has double quotes, which every shell understands.
var quickBuild = `"` + gotest.QuickBuild + `"`

func suggestTest(*repo.Repo, arguments) error {
	return suggest("go test " + quickBuild + " -vet=off ./...")
}

func suggestDemo(*repo.Repo, arguments) error { return suggest("go run ./07-failover-demo/demo") }

func suggestPlay(_ *repo.Repo, args arguments) error {
	return suggest("go run " + quickBuild + " ./internal/tools/game/terminal " + args.value("CH", 0))
}

func suggestRun(_ *repo.Repo, args arguments) error {
	chapter := args.value("CH", 0)
	if chapter == "" {
		return errors.New("name one chapter. For example: make run CH=04")
	}
	command := "go run " + quickBuild + " ./internal/tools/holdlock -chapter " + chapter
	if addrs := args.value("ADDRS", 1); addrs != "" {
		command += ` -addrs "` + addrs + `"`
	}
	if ttl := args.value("TTL", 2); ttl != "" {
		command += " -ttl " + ttl
	}
	return suggest(command)
}
