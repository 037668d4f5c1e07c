package main

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The chapters' outcomes in the fault table match their documentation. The slow rows are left out.
func TestChaptersUnderFaults(t *testing.T) {
	// The machine may be busy, so exact times are left to the tests in the simulator.
	const promptly = "returns before the ReadTimeout"
	const readTimeout = 5 * time.Second // go-redis's default
	tests := []struct{ fault, want string }{
		{fault: "Acquire reply lost", want: "acquired"},
		{fault: "Same, with `ContextTimeoutEnabled`", want: promptly},
		{fault: "Same, three of five nodes hang", want: promptly},
		{fault: "Release with a cancelled context", want: "released"},
		{fault: "Release reply lost", want: "unconfirmed"},
		{fault: "Release of an expired key, and of a stolen one", want: "distinct errors"},
		{fault: "`LOADING` for 0.5 s: acquire; release", want: "acquired; released"},
		{fault: "Release after a planned failover", want: "released"},
		{fault: "Release with 25 dead connections", want: "released"},
	}
	for _, tt := range tests {
		i := slices.IndexFunc(faultCases, func(f fault) bool { return f.name == tt.fault })
		require.NotEqual(t, -1, i, "no fault case %q", tt.fault)
		f := faultCases[i]
		for _, s := range chapterSubjects {
			if !f.appliesTo(s) {
				continue
			}
			t.Run(f.name+"/"+s.name, func(t *testing.T) {
				t.Parallel()
				got, err := f.inject(t.Context(), newFaultEnv(t, f, s))
				require.NoError(t, err)
				if tt.want != promptly {
					require.Equal(t, tt.want, got)
					return
				}
				elapsed, err := time.ParseDuration(strings.ReplaceAll(got, " ", ""))
				require.NoError(t, err)
				require.Less(t, elapsed, readTimeout)
			})
		}
	}
}
