// Package resp parses and classifies requests in RESP, the Redis protocol.
//
// The simulated network (package sim) and the TCP proxy (package redistest) both use it to pick
// the target of a fault, as in "lose the reply to the next SET".
package resp

import (
	"bufio"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/alicebob/miniredis/v2/proto"
)

// ReadRequest reads one request and returns its arguments and its encoding. The error is io.EOF if
// the request is incomplete.
//
// A request is an array of bulk strings. GET key is "*2\r\n$3\r\nGET\r\n$3\r\nkey\r\n".
func ReadRequest(r *bufio.Reader) (args []string, raw string, err error) {
	if raw, err = proto.Read(r); err != nil {
		return nil, "", err
	}
	// Not proto.ReadStrings, which accepts a null argument and allocates 4 KB for each argument.
	_, rest, _ := strings.Cut(raw, "\r\n") // Skip the array header.
	for rest != "" {
		header, data, _ := strings.Cut(rest, "\r\n")
		length, isBulkString := strings.CutPrefix(header, "$")
		n, err := strconv.Atoi(length)
		if !isBulkString || err != nil || n < 0 || n > len(data)-len("\r\n") {
			return nil, "", errors.New("resp: not an array of bulk strings: " + raw)
		}
		args = append(args, data[:n])
		rest = data[n+len("\r\n"):]
	}
	return args, raw, nil
}

// Name returns the command in upper case. For an EVAL whose script starts with a comment such as
// "-- release: ...", it returns that name, "release".
func Name(args []string) string {
	if len(args) == 0 {
		return ""
	}
	if strings.EqualFold(args[0], "EVAL") && len(args) > 1 {
		if name := scriptName(args[1]); name != "" {
			return name
		}
	}
	return strings.ToUpper(args[0])
}

func scriptName(script string) string {
	firstLine, _, _ := strings.Cut(strings.TrimSpace(script), "\n")
	comment, ok := strings.CutPrefix(firstLine, "-- ")
	if !ok {
		return ""
	}
	name, _, _ := strings.Cut(comment, ":")
	return strings.TrimSpace(name)
}

// Match selects requests by their arguments.
type Match func(args []string) bool

// Named matches requests by name: Named("GET", "release").
func Named(names ...string) Match {
	return func(args []string) bool { return slices.Contains(names, Name(args)) }
}

// The three lock operations, as plain commands or as named scripts.
var (
	Acquires = Named("SETNX", "SET", "acquire")
	Releases = Named("DEL", "DELEX", "HDEL", "release")
	Extends  = Named("EXPIRE", "PEXPIRE", "renew", "extend")
)

// Any matches every request except connection setup.
func Any(args []string) bool { return !IsSetup(args) }

// IsSetup matches the commands with which go-redis sets up and maintains a connection. Fault rules
// and histories ignore them.
var IsSetup = Named("HELLO", "AUTH", "CLIENT", "SELECT", "PING", "READONLY", "COMMAND", "INFO",
	"SUBSCRIBE", "UNSUBSCRIBE")
