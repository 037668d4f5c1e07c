package resp

import (
	"bufio"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/alicebob/miniredis/v2/proto"
	"github.com/stretchr/testify/require"
)

// Each call consumes exactly one request from the stream, however the network fragments it.
func TestReadRequest(t *testing.T) {
	requests := [][]string{
		{"PING"},
		{"SET", "k", "", "PX", "30000"},
		{"EVAL", "-- x\r\nreturn 1", "0"},
		{"SET", "binary", "\x00\r\n$3\r\n\xff"},
		{"GET", strings.Repeat("long", 5000)},
		nil, // an empty array
	}
	stream := ""
	for _, args := range requests {
		stream += proto.Strings(args...)
	}
	for name, source := range map[string]io.Reader{
		"whole":              strings.NewReader(stream),
		"byte by byte":       iotest.OneByteReader(strings.NewReader(stream)),
		"in halves":          iotest.HalfReader(strings.NewReader(stream)),
		"EOF with last data": iotest.DataErrReader(strings.NewReader(stream)),
	} {
		t.Run(name, func(t *testing.T) {
			r := bufio.NewReader(source)
			for _, args := range requests {
				got, raw, err := ReadRequest(r)
				require.NoError(t, err)
				require.Equal(t, args, got)
				require.Equal(t, proto.Strings(args...), raw)
			}
			_, _, err := ReadRequest(r)
			require.Equal(t, io.EOF, err)
		})
	}
}

func TestReadRequestRejectsBadInput(t *testing.T) {
	whole := proto.Strings("SET", "k", "value")
	for n := range len(whole) {
		_, _, err := ReadRequest(bufio.NewReader(strings.NewReader(whole[:n])))
		require.ErrorIs(t, err, io.EOF, "%q", whole[:n])
	}
	for _, bad := range []string{
		"PING\r\n", "*x\r\n", "*1\r\n+OK\r\n", "*1\r\n$-1\r\n", "*1\r\n*1\r\n$1\r\na\r\n",
		"\r\n", "*\r\n", "*1\n", "*1\r\n$-3\r\nabc\r\n",
		"*99999999999999999999\r\n", "$3\r\nabc\r\n",
		"*1\r\n+0\r\n", "$1\r\n0\r\n", // text that looks like a length
	} {
		_, _, err := ReadRequest(bufio.NewReader(strings.NewReader(bad)))
		require.Error(t, err, "%q", bad)
	}
}

func TestName(t *testing.T) {
	for want, args := range map[string][]string{
		"":        nil,
		"GET":     {"get", "k"},
		"release": {"eval", "-- release: 1 deleted\nreturn 1", "1", "k"},
		"acquire": {"EVAL", "\n  -- acquire", "0"},
		"EVAL":    {"EVAL"},
		"EVALSHA": {"evalsha", "-- x"},
	} {
		require.Equal(t, want, Name(args))
	}
	for _, script := range []string{"", "return 1", "--release", "-- :", "-- \n"} {
		require.Equal(t, "EVAL", Name([]string{"EVAL", script}), "%q", script)
	}
}

// Each request belongs to exactly one matcher, and Any excludes only connection setup.
func TestMatches(t *testing.T) {
	matchers := map[string]Match{
		"Acquires": Acquires, "Releases": Releases, "Extends": Extends, "IsSetup": IsSetup,
	}
	script := func(name string) []string { return []string{"EVAL", "-- " + name} }
	requestsByMatcher := map[string][][]string{
		"Acquires": {{"SETNX"}, {"SET"}, {"set"}, script("acquire")},
		"Releases": {{"DEL"}, {"DELEX"}, script("release")},
		"Extends":  {{"EXPIRE"}, {"PEXPIRE"}, script("extend")},
		"IsSetup":  {{"HELLO"}, {"CLIENT", "SETINFO"}, {"PING"}},
	}
	for want, requests := range requestsByMatcher {
		for _, args := range requests {
			for name, match := range matchers {
				require.Equal(t, name == want, match(args), "%s(%q)", name, args)
			}
			require.Equal(t, want != "IsSetup", Any(args), "Any(%q)", args)
		}
	}
}
