package play_test

import (
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

//go:embed testdata/walk.js
var walkScript string

func (p *player) testEveryState() {
	for i, l := range p.levels {
		p.subtest(fmt.Sprintf("every state of level %d", i+1), func(t *testing.T) {
			p.visit(fmt.Sprintf("#%d", i+1))
			var reached []string
			p.eval(&reached, "eval(%s)(%s)", walkScript, i+1)
			slices.Sort(reached)
			require.Equal(t, slices.Sorted(maps.Keys(l.States)), reached)
		})
	}
}
