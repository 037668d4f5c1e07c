package main

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"
)

// firstAddress matches up to the first comma that is not part of a URL's user or password.
// In "redis://user:a,b@host1:6379,host2:6379", that is everything before ",host2".
var firstAddress = regexp.MustCompile(`^\s*(\w+://[^/?#]*@)?[^,]*`)

// splitAddresses splits a comma-separated list, in which a password may contain commas too.
func splitAddresses(list string) []string {
	var addrs []string
	for {
		addr := firstAddress.FindString(list)
		addrs = append(addrs, strings.TrimSpace(addr))
		rest, more := strings.CutPrefix(list[len(addr):], ",")
		if !more {
			return addrs
		}
		list = rest
	}
}

// parseAddresses identifies a bad address by its position, as its text may contain a password.
func parseAddresses(addrs []string, defaultPassword string) ([]*redis.Options, error) {
	var nodes []*redis.Options
	for i, addr := range addrs {
		opts, err := parseAddress(addr)
		if err != nil {
			return nil, fmt.Errorf("address %d of %d: %w", i+1, len(addrs), err)
		}
		opts.Password = cmp.Or(opts.Password, defaultPassword)
		opts.ContextTimeoutEnabled = true // so that -timeout interrupts a command in flight
		nodes = append(nodes, opts)
	}
	return nodes, nil
}

// parseAddress requires a host. go-redis would default to localhost, and an unset shell variable
// would then audit the wrong server.
func parseAddress(addr string) (*redis.Options, error) {
	switch {
	case addr == "":
		return nil, errors.New("must not be empty")
	case strings.Contains(addr, "://"):
		return parseURL(addr)
	case strings.Contains(addr, "@"):
		return nil, errors.New("credentials require a URL: redis://user:password@host:port")
	}
	host, port, err := net.SplitHostPort(addr)
	if err != nil || host == "" || port == "" {
		return nil, errors.New("must be host:port or a URL")
	}
	return &redis.Options{Addr: addr}, nil
}

// errInvalidURL replaces the parsers' own errors, which can quote the password.
var errInvalidURL = errors.New("invalid URL, expected redis://user:password@host:6379/0; " +
	"escape / ? # % in a password as %2F %3F %23 %25, or use REDIS_PASSWORD or -password-file")

func parseURL(addr string) (*redis.Options, error) {
	u, err := url.Parse(addr)
	switch {
	case err != nil || u.Fragment != "": // a fragment is an unescaped # in the password
		return nil, errInvalidURL
	case !slices.Contains([]string{"redis", "rediss", "unix"}, u.Scheme):
		return nil, errors.New("scheme must be redis://, rediss:// (TLS) or unix://")
	case u.Hostname() == "" && u.Scheme != "unix":
		return nil, errors.New("missing host")
	}
	opts, err := redis.ParseURL(addr)
	if err != nil {
		return nil, errInvalidURL
	}
	return opts, nil
}
