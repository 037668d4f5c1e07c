package play_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// testInput checks that no control acts on a click or a key that was meant for another.
func (p *player) testInput() {
	p.subtest("arrow keys elsewhere leave the schedule alone", func(t *testing.T) {
		p.store(`{"ends":{"2":["AAtBA"]}}`)
		p.visit("#2/BBt")
		for _, selector := range []string{moveButton('A'), "#undo", "#code", "#goal"} {
			p.run("document.querySelector(%s).focus()", selector)
			p.pressKey("ArrowRight")
			require.Equal(t, "#2/BBt", p.fragment(), selector)
		}
	})

	p.subtest("a double click acts on one control", func(t *testing.T) {
		p.visit("")
		for _, tc := range []struct{ from, selector, want string }{
			{"#1/AAa", "#verdict .main", "#1/AA"}, // "Rewind to the last chance"
			{"#2/AAtBA", "#verdict .main", "#2"},  // "Try it yourself"
			{"#2", moveButton('A'), "#2/AA"},      // a fast player means both clicks
			{"#2/AAt", "#undo", "#2/A"},
		} {
			p.run("location.hash = %s", tc.from)
			p.multiClick(tc.selector, 2)
			require.Equal(t, tc.want, p.fragment(), "%s at %s", tc.selector, tc.from)
		}
	})

	p.subtest("a double click on Hint does not give the move away", func(t *testing.T) {
		p.visit("#2")
		p.multiClick("#hint", 2)
		require.NotEmpty(t, p.text("#tip"))
		require.Empty(t, p.text(".hinted"))
	})

	p.subtest("a second Enter does not act on the next control", func(t *testing.T) {
		p.visit("")
		for _, tc := range []struct{ from, selector, want, focus string }{
			{"#1/AAa", "#verdict .main", "#1/AA", "moves"}, // "Rewind to the last chance"
			{"#2/AAtBA", "#verdict .main", "#2", "goal"},   // "Try it yourself"
			{"#1/A", moveButton('a'), "#1/Aa", "verdict"},
		} {
			p.run("location.hash = %s", tc.from)
			p.tabAndEnter(tc.selector)
			p.pressKey("Enter")
			require.Equal(t, tc.want, p.fragment(), "%s at %s", tc.selector, tc.from)
			p.waitFor("document.activeElement.id === %s", tc.focus)
		}
	})

	p.subtest("the end of a check does not take the focus from a move", func(t *testing.T) {
		p.visit("#3")
		p.enableAnimations()
		p.run("$('all').click(); document.querySelector(%s).focus()", moveButton('A'))
		p.waitForText("#verdict h3", "Safe in every schedule")
		p.pressKey("Enter")
		require.Equal(t, "#3/A", p.fragment())
	})

	p.subtest("the hinted move shows whether it has the focus", func(t *testing.T) {
		p.visit("#2")
		p.tabAndEnter("#hint")
		p.pressKey("Enter")
		const outline = "getComputedStyle(document.querySelector('.hinted')).outline"
		unfocused := string(p.run(outline))
		p.run("document.querySelector('.hinted').focus()")
		require.NotEqual(t, unfocused, string(p.run(outline)))
	})
}

// fragment returns the fragment of the page's address, such as "#2/AA".
func (p *player) fragment() string {
	p.t.Helper()
	var fragment string
	p.eval(&fragment, "location.hash")
	return fragment
}
