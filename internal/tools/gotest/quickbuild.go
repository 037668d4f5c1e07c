package gotest

import (
	_ "embed"
	"strings"
)

// The Makefile and .ci/run read this file too, so that all commands share one build.
//
//go:embed quickbuild.mk
var quickBuildFile string

// QuickBuild is the go command's flag that compiles this module without optimization or debugger
// symbols. Stack traces keep their lines. Dependencies are compiled as usual, so the build of a
// plain "go test" is reused for them. Do not use it where speed is measured.
//
// It exists because of go-redis v9.24's fields such as weak.Pointer[Client]. For those, Go 1.26 and
// 1.27 generate about 3,000 wrapper methods in every package that mentions a client, which takes
// seconds to optimize. Delete the flag when it no longer shortens "make try".
var QuickBuild = strings.TrimSpace(strings.TrimPrefix(quickBuildFile, "QUICK_FLAG ="))
