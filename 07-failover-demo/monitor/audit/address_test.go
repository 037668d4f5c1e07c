package main

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestInvalidAddress(t *testing.T) {
	for addr, want := range map[string]string{
		"":                                     "address 1 of 1: must not be empty",
		"redis-1:6379,":                        "address 2 of 2: must not be empty",
		"redis-1":                              "address 1 of 1: must be host:port",
		":6379":                                "must be host:port",
		"user:" + secret + "@redis-1:6379":     "credentials require a URL",
		"redis://:6379":                        "missing host",
		"redis://:12/" + secret + "@redis-1":   "missing host",
		"redis://u:12/" + secret + "@redis-1":  "escape / ? # %",
		"redis://u:12#" + secret + "@redis-1":  "escape / ? # %",
		"redis://u:12?" + secret + "@redis-1":  "escape / ? # %",
		"redis://u:" + secret + "/x@redis-1":   "escape / ? # %",
		"redis://u:" + secret + " x@redis-1":   "escape / ? # %",
		"redis://u:" + secret + "%zz@redis-1":  "escape / ? # %",
		"http://u:" + secret + "@redis-1:6379": "scheme must be redis://",
	} {
		_, err := parseFlags([]string{"-addr", addr}, io.Discard)
		require.ErrorContains(t, err, want)
		assert.False(t, strings.Contains(err.Error(), secret), "password in the error")
	}
}
