package main

import (
	"crypto/tls"
	"net/http/httptest"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/redistest"
)

func TestHints(t *testing.T) {
	t.Parallel()
	plain := redistest.Start(t)
	sentinel := redistest.StartGroup(t).Options().SentinelAddrs[0]
	secured := redistest.Start(t)
	require.NoError(t, secured.Client(t).ConfigSet(t.Context(), "requirepass", password).Err())
	encrypted := miniredis.NewMiniRedis()
	require.NoError(t, encrypted.StartTLS(selfSignedConfig()))
	defer encrypted.Close()

	for want, args := range map[string][]string{
		"This is a Sentinel":    {"-addr", sentinel},
		"If this port uses TLS": {"-addr", encrypted.Addr()},
		"SSL_CERT_FILE":         {"-addr", "rediss://" + encrypted.Addr()},
		"requires a password":   {"-addr", secured.Addr()},
		"WRONGPASS":             {"-addr", "redis://:wrong" + password + "@" + secured.Addr()},
		"omit -cluster":         {"-addr", plain.Addr(), "-cluster"},
		// A plaintext server does not reply to a TLS handshake.
		"If this port does not use TLS": {"-addr", "rediss://" + plain.Addr(), "-timeout", "2s"},
	} {
		status, _, stderr := runAudit(t, args...)
		assert.Equal(t, exitFailed, status)
		assert.Contains(t, stderr, want)
	}
}

func TestNoTLSHintForOtherFailures(t *testing.T) {
	t.Parallel()
	down, hung := redistest.Start(t), redistest.Start(t)
	down.Crash()
	hung.Hang()
	secured := miniredis.NewMiniRedis()
	secured.RequireAuth(password)
	require.NoError(t, secured.StartTLS(selfSignedConfig()))
	defer secured.Close()

	for want, args := range map[string][]string{
		"refused":   {"-addr", "rediss://" + down.Addr() + "?max_retries=-1"},
		"dial tcp":  {"-addr", "redis://" + down.Addr() + "?max_retries=-1"},
		hung.Addr(): {"-addr", hung.Addr(), "-timeout", "200ms"},
		"WRONGPASS": {"-addr", "rediss://:wrong@" + secured.Addr() + "?skip_verify=true"},
	} {
		status, _, stderr := runAudit(t, args...)
		assert.Equal(t, exitFailed, status)
		assert.Contains(t, stderr, want)
		assert.NotContains(t, stderr, "TLS")
	}
}

// selfSignedConfig borrows httptest's certificate for 127.0.0.1, which the system does not trust.
func selfSignedConfig() *tls.Config {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	return &tls.Config{Certificates: server.TLS.Certificates}
}
