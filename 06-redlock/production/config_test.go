package redlock_test

import (
	"bytes"
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock/production"
	"example.com/redislock/internal/lockcore/coretest"
)

// configError returns the first error from reading and opening a configuration. Neither step
// connects to a node.
func configError(input string) error {
	config, err := redlock.ReadConfig(strings.NewReader(input))
	if err != nil {
		return err
	}
	_, closeClients, err := config.Open()
	if err != nil {
		return err
	}
	return closeClients()
}

func jsonWithNodes(addrs ...string) string {
	return `{"nodes": ["` + strings.Join(addrs, `", "`) + `"]}`
}

func jsonWithFields(fields string) string {
	return `{"nodes": ["127.0.0.1:6379"], ` + fields + `}`
}

func readConfigFile(t *testing.T, path string) redlock.Config {
	t.Helper()
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	config, err := redlock.ReadConfig(bytes.NewReader(data))
	require.NoError(t, err)
	return config
}

// openOnTestNodes opens config with three new servers in place of its nodes.
func openOnTestNodes(
	t *testing.T, config redlock.Config,
) (*redlock.Locker, []*miniredis.Miniredis) {
	t.Helper()
	servers, _ := coretest.StartNodes(t, 3)
	config.Nodes = []string{servers[0].Addr(), servers[1].Addr(), servers[2].Addr()}
	locker, closeClients, err := config.Open()
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, closeClients()) })
	return locker, servers
}

func TestConfigRejectsInvalidInput(t *testing.T) {
	const first, second = "127.0.0.1:6379", "127.0.0.1:6380"
	tests := []struct{ input, want string }{
		{``, "unexpected end"},
		{`nodes: [a, b]`, "invalid character"},
		{`null`, "must be one object in braces"},
		{`["127.0.0.1:6379"]`, "must be one object in braces"},
		{`{} {}`, "line 1: invalid character '{' after top-level value"},
		{"{\r\n\r\n// comment\r\n}", "line 3: invalid character '/' looking for"},
		{"\xff\xfe{\x00}\x00", "must be JSON in UTF-8"}, // UTF-16 with a byte order mark
		{"{\x00}\x00", "must be JSON in UTF-8"},         // and without one
		{"{\xa0}", "must be JSON in UTF-8"},             // a no-break space in Windows-1252
		{`{"nodes": ["a:1",]}`, "without comments or trailing commas"},

		{`{}`, "no Redis nodes"},
		{`{"nodes": "127.0.0.1:6379,127.0.0.1:6380"}`, "nodes must be a list"},
		{jsonWithNodes(first, second, first), "nodes 1 and 3 are the same server"},
		{jsonWithNodes(first, "0.0.0.0:6379", second), "nodes 1 and 2 are the same server"},
		{jsonWithNodes(first, second, "localhost:06379"), "nodes 1 and 3 are the same server"},

		{`{"drift_factor": 0.01}`, `unknown field "drift_factor"`},
		{`{"max_hold": 10}`, "max_hold must be a string"},
		{`{"max_hold": "200"}`, `max_hold: must be a duration with a unit, such as "50ms"`},
		{`{"max_hold": "1d"}`, `or "24h"`},
		{`{"retry_delay": "-1s"}`, "retry_delay: must be a duration"},
		{jsonWithFields(`"retry_delay": "1s", "max_retry_delay": "10ms"`), "retry_delay"},
		{jsonWithFields(`"username": "lock"`), "username needs password_env"},
		{
			jsonWithFields(`"password_env": "LOCK_TEST_UNSET"`),
			"password_env must be the name of an environment variable",
		},
	}
	for _, tt := range tests {
		err := configError(tt.input)
		assert.ErrorContains(t, err, "lock config: ", "input %q", tt.input)
		assert.ErrorContains(t, err, tt.want, "input %q", tt.input)
	}
}

// With one mistyped address of three, the lock would work but tolerate no failure.
func TestConfigValidatesAddresses(t *testing.T) {
	invalid := []string{
		"", "127.0.0.2", ":6379", "127.0.0.1:", "::1:6379",
		"127.0.0.1:redis", "127.0.0.1:0", "127.0.0.1:65536", "127.0.0.1:-1",
		" 127.0.0.1:6379", "127.0.0.1:6379 ", "redis 1:6379", "redis-1:6379,redis-2:6379",
		"redis://127.0.0.1:6379", "redis://:hunter2@127.0.0.1:6379/0",
		"lock:hunter2@redis-1:6379", "hunter2@redis-1:6379",
	}
	for _, addr := range invalid {
		input := jsonWithNodes("127.0.0.1:6379", addr, "127.0.0.1:6381")
		_, err := redlock.ReadConfig(strings.NewReader(input))
		require.ErrorContains(t, err, "lock config: node 2 of 3 must be host:port", addr)
		assert.NotContains(t, err.Error(), "hunter2")
	}

	valid := jsonWithNodes("redis-1.internal.:6379", "redis_1:6379", "[::1]:6379", "10.0.0.1:6379")
	_, err := redlock.ReadConfig(strings.NewReader(valid))
	assert.NoError(t, err)

	_, _, err = redlock.Config{Nodes: []string{"redis://:hunter2@127.0.0.1:6379"}}.Open()
	assert.ErrorContains(t, err, "node 1 of 1", "Open validates a Config built in code")
}

func TestConfigErrorsOmitMisplacedPassword(t *testing.T) {
	for _, input := range []string{
		jsonWithFields(`"password_env": "hunter2"`),
		jsonWithFields(`"max_hold": "hunter2"`),
		jsonWithFields(`"username": ["hunter2"]`),
		`{"nodes": "hunter2"}`,
	} {
		err := configError(input)
		require.Error(t, err, input)
		assert.NotContains(t, err.Error(), "hunter2")
	}
}

func TestConfigReadsExampleFile(t *testing.T) {
	config := readConfigFile(t, "testdata/redlock.json")
	assert.Len(t, config.Nodes, 5)
	assert.Equal(t, redlock.Duration(10*time.Minute), config.MaxHold)
	assert.Equal(t, redlock.Duration(500*time.Millisecond), config.MaxRetryDelay)
	assert.Zero(t, config.RequestTimeout, "the example keeps the default timeouts")
}

func TestConfigReadsRequestTimeout(t *testing.T) {
	config, err := redlock.ReadConfig(strings.NewReader(`{"request_timeout": "50ms"}`))
	require.NoError(t, err)

	text, err := config.RequestTimeout.MarshalText()
	require.NoError(t, err)
	assert.Equal(t, "50ms", string(text))
}

func TestConfigAcceptsCRLFAndByteOrderMark(t *testing.T) {
	want := readConfigFile(t, "testdata/redlock.json")
	assert.Equal(t, want, readConfigFile(t, "testdata/windows.json"))
	assert.Equal(t, want, readConfigFile(t, "testdata/bom.json"))
}

func TestConfigReadsPasswordFromEnvironment(t *testing.T) {
	t.Setenv("LOCK_REDIS_PASSWORD", "secret\r\n") // Secrets from files often end in a newline.
	config := readConfigFile(t, "testdata/redlock.json")
	config.RequestTimeout = redlock.Duration(ttl / 2)
	locker, servers := openOnTestNodes(t, config)
	for _, server := range servers {
		server.RequireAuth("secret")
	}

	assert.NoError(t, suite.MustLock(t, locker).Unlock(t.Context()))
}

func TestConfigNeedsOnlyNodes(t *testing.T) {
	config, err := redlock.ReadConfig(strings.NewReader(jsonWithNodes("127.0.0.1:6379")))
	require.NoError(t, err)
	locker, _ := openOnTestNodes(t, config)

	lock, err := locker.Lock(t.Context(), name, ttl)
	require.NoError(t, err)
	assert.NoError(t, lock.Unlock(t.Context()))
}

func TestConfigOmittedDelayHasItsDefault(t *testing.T) {
	assert.NoError(t, configError(jsonWithFields(`"retry_delay": "200ms"`)))
	assert.NoError(t, configError(jsonWithFields(`"max_retry_delay": "1s"`)))
	assert.ErrorContains(t, configError(jsonWithFields(`"retry_delay": "1s"`)),
		"retry_delay (1s) must be at most max_retry_delay (500ms)")
}

// Unlock returns at the quorum, while the stalled node has not executed its release.
func TestConfigCloseWaitsForPendingReleases(t *testing.T) {
	servers, _ := coretest.StartNodes(t, 3)
	config := redlock.Config{RequestTimeout: redlock.Duration(ttl / 2)}
	for _, server := range servers {
		config.Nodes = append(config.Nodes, server.Addr())
	}
	locker, closeClients, err := config.Open()
	require.NoError(t, err)
	lock := suite.MustLock(t, locker)
	coretest.AwaitKey(t, servers)
	stalled, resume := context.WithCancel(t.Context())
	defer resume()
	servers[2].Server().SetPreHook(func(*server.Peer, string, ...string) bool {
		<-stalled.Done()
		return false
	})
	require.NoError(t, lock.Unlock(t.Context()))

	closed := make(chan error, 1)
	go func() { closed <- closeClients() }()
	isClosed := func() bool { return len(closed) > 0 }
	assert.Never(t, isClosed, 50*coretest.Tick, coretest.Tick, "close did not wait")
	resume()
	require.NoError(t, <-closed)
	assert.False(t, servers[2].Exists(key))
}

func TestConfigClientsFailFastWhenNodesAreDown(t *testing.T) {
	config := redlock.Config{RequestTimeout: redlock.Duration(time.Minute)}
	locker, servers := openOnTestNodes(t, config)
	for _, server := range servers {
		server.Close()
	}
	ctx, cancel := context.WithTimeout(t.Context(), coretest.WaitFor)
	defer cancel()

	_, err := locker.TryLock(ctx, name, time.Hour)
	assert.ErrorContains(t, err, "dial tcp")
	assert.NoError(t, ctx.Err(), "TryLock does not wait for the request timeout")
}
