package main

import (
	"encoding/json"
	"flag"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
)

func TestOutputFitsATerminal(t *testing.T) {
	log := &console{out: narrowTerminal{t}}
	const long = 99 * time.Second
	widest := saleStats{
		Sold: 1000, Oversold: 900, MaxHolders: 10, Aborted: 100, Fenced: 100, MaxIdle: long,
	}
	var res results
	for _, a := range acts {
		log.actHeader(a)
		for _, l := range locks.All {
			r := saleResult{Act: a.id, Lock: l.Dir, saleStats: widest, Duration: long}
			log.saleRow(r)
			res.Sales = append(res.Sales, r)
		}
	}
	log.waitTable([]waitResult{{waitCase: stalePromotion, Median: long}})
	log.summary(res.Sales, options{acts: acts, locks: locks.All, embedded: true})
	log.linef("%v", res.check())

	_, err := parseFlags([]string{"-help"}, narrowTerminal{t})
	require.ErrorIs(t, err, flag.ErrHelp)
}

func TestJSONFormatIsStable(t *testing.T) {
	stats := saleStats{
		Sold: 1, Oversold: 2, MaxHolders: 3, Aborted: 4, Fenced: 5, Failed: 6, MaxIdle: 7,
	}
	got, err := json.Marshal(results{
		Sales: []saleResult{{
			Act: "1", Lock: "a", saleStats: stats, Duration: 8,
			Embedded: true, Error: "e", KeptDir: "d",
		}},
		Wait:  []waitResult{{waitCase: healthyReplica, Acked: 1, Replicated: 2, Median: 3}},
		Queue: []queueResult{{Lock: "b", TurnsWaited: 1, LongestWait: 2}},
	})
	require.NoError(t, err)
	assert.JSONEq(t, `{
		"results": [{
			"act": "1", "lock": "a", "sold": 1, "oversold": 2, "together": 3, "told": 4,
			"refused": 5, "failed": 6, "idle_ns": 7, "took_ns": 8,
			"embedded": true, "error": "e", "kept": "d", "as_documented": false
		}],
		"wait": [{
			"way": "same connection; the replica keeps up",
			"confirmed": 1, "there": 2, "median_ns": 3
		}],
		"queue": [{"lock": "b", "overtook": 1, "longest_ns": 2}]
	}`, string(got))
}
