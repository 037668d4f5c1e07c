package redistest

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestScopeAlwaysCleansUp(t *testing.T) {
	errBroken := errors.New("broken")
	for _, tc := range []struct {
		name      string
		fn        func(*Scope) error
		wantError bool // WithScope returns errBroken, and cleanups see Failed
		wantPanic bool
	}{
		{name: "succeeds", fn: func(*Scope) error { return nil }},
		{name: "returns an error", fn: func(*Scope) error { return errBroken }, wantError: true},
		{
			name: "calls Fatal",
			fn: func(s *Scope) error {
				s.Fatal(errBroken)
				return nil
			},
			wantError: true,
		},
		{name: "panics", fn: func(*Scope) error { panic(errBroken) }, wantPanic: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			var dir string
			var cleanedUp, failedInCleanup bool
			run := func() error {
				const keepFiles = false
				return WithScope(keepFiles, func(s *Scope) error {
					dir = s.TempDir()
					s.Cleanup(func() {
						cleanedUp = true
						failedInCleanup = s.Failed()
					})
					return tc.fn(s)
				})
			}

			switch {
			case tc.wantPanic:
				require.Panics(t, func() { _ = run() })
			case tc.wantError:
				require.ErrorContains(t, run(), "broken")
			default:
				require.NoError(t, run())
			}
			require.True(t, cleanedUp)
			require.Equal(t, tc.wantError, failedInCleanup)
			require.NoDirExists(t, dir)
		})
	}
}
