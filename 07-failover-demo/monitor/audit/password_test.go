package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPasswordSources(t *testing.T) {
	server := startMiniredis(t)
	server.RequireAuth(password)
	file := filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(file, []byte(password+"\r\n"), 0o600))
	assertConnects := func(args ...string) {
		t.Helper()
		status, _, stderr := runAudit(t, args...)
		assert.Equal(t, exitOK, status, stderr)
	}

	url := "redis://:" + password + "@" + server.Addr() // the password contains a comma
	assertConnects("-addr", url)
	assertConnects("-addr", url+","+url+"/0, "+url)
	assertConnects("-addr", url, "-addr", url)
	assertConnects("-addr", server.Addr(), "-password-file", file)

	t.Setenv("REDIS_PASSWORD", password)
	assertConnects("-addr", server.Addr())
	assertConnects("-addr", "redis://default@"+server.Addr())

	// The URL and the file take precedence over the environment.
	t.Setenv("REDIS_PASSWORD", "wrong")
	assertConnects("-addr", server.Addr(), "-password-file", file)
	assertConnects("-addr", url)
}

func TestMisplacedPasswordIsNotEchoed(t *testing.T) {
	addr := healthyServer(t)
	url := "redis://:" + password + "@" + unreachableServer(t)
	for _, args := range [][]string{
		{"-addr", addr, url},
		{"-addr", addr, "-" + password},
		{"-addr", addr, "-p" + secret},
		{"-addr", addr, "-password", password},
		{"-addr", addr, "-cluster=" + url},
		{"-addr", addr, "-timeout", url},
		{"-addr", addr, "-most", password},
		{"-addr", addr, "-=" + password},
		{"-addr", addr, "-password-file", password},
		{"-addr", url, "-timeout", "100ms"},
		{"-addr", url, "-timeout", "100ms", "-cluster"},
	} {
		status, _, stderr := runAudit(t, args...)
		assert.Equal(t, exitFailed, status)
		assert.NotEmpty(t, stderr)
	}
}

func TestPasswordEchoedByServerIsRedacted(t *testing.T) {
	server := miniredis.RunT(t)
	server.SetError("ERR unknown command 'AUTH', with args beginning with: '" + password + "'")
	_, _, stderr := runAudit(t, "-addr", "redis://:"+password+"@"+server.Addr())
	assert.Contains(t, stderr, "***")
}
