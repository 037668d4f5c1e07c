package redistest

import "slices"

// Config describes the data servers of a topology. Replicas get the same as their primary.
type Config struct {
	TLS  bool     // accept only TLS, also between the servers; see [Config.TLSConfig]
	Args []string // as for [Start]

	SentinelConfig []string // further lines for each Sentinel's configuration file
}

// with returns a copy of c that has further args.
func (c Config) with(args ...string) Config {
	c.Args = slices.Concat(c.Args, args)
	return c
}
