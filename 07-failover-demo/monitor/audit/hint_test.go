package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"math/big"
	"net"
	"testing"
	"time"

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
	require.NoError(t, encrypted.StartTLS(selfSignedConfig(t)))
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
	require.NoError(t, secured.StartTLS(selfSignedConfig(t)))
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

func selfSignedConfig(t *testing.T) *tls.Config {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1),
		NotAfter:     time.Now().Add(time.Hour),
		IPAddresses:  []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	require.NoError(t, err)
	certificate := tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
	return &tls.Config{Certificates: []tls.Certificate{certificate}}
}
