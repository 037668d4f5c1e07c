package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/redistest"
)

func TestFlagErrorsDoNotEchoPasswords(t *testing.T) {
	url := "redis://:" + redistest.Password + "@" + miniredis.RunT(t).Addr()
	for _, args := range [][]string{
		{url}, {"-addr", url}, {"-quick=" + url}, {"-lock", url}, {"-act", url}, {"-" + url},
	} {
		_, err := parseFlags(args, narrowTerminal{t})
		require.Error(t, err)
		assert.False(t, strings.Contains(err.Error(), redistest.SecretMarker), "password echoed")
		fmt.Fprintln(narrowTerminal{t}, "demo:", err)
	}
}
