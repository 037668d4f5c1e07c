// Package play_test plays the page in a real browser.
package play_test

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/game"
)

// Viewport widths in pixels.
const phoneWidth, desktopWidth = 360, 1280

// fileURL escapes an absolute path. One that starts with a drive letter needs a leading slash.
func fileURL(path string) string {
	u := url.URL{Scheme: "file", Path: "/" + strings.TrimPrefix(filepath.ToSlash(path), "/")}
	return u.String()
}

func TestFileURL(t *testing.T) {
	require.Equal(t, "file:///mes%20projets%20%C3%A9/a%231.html", fileURL("/mes projets é/a#1.html"))
	require.Equal(t, "file:///C:/play/index.html", fileURL("C:/play/index.html"))
}

// The subtests share one browser, because it is slow to start, and so they share the saved
// progress and the screen size too. Their JavaScript reads the global variables of play.js.
func TestPage(t *testing.T) {
	levels, err := game.Read("levels.js")
	require.NoError(t, err)
	for _, name := range []string{"index.html", "play.css", "play.js"} {
		_, err := os.Stat(name) // makes the test cache depend on the file
		require.NoError(t, err)
	}
	path, err := filepath.Abs("index.html")
	require.NoError(t, err)
	page := fileURL(path)
	b := startBrowser(t)
	b.setScreen(desktopWidth, "light")
	run := func(name string, test func(t *testing.T)) {
		t.Run(name, func(t *testing.T) {
			b.t = t
			test(t)
		})
	}

	for _, width := range []int{phoneWidth, desktopWidth} {
		run(fmt.Sprintf("every level, %d wide, with the mouse", width), func(*testing.T) {
			b.setScreen(width, "light")
			b.playAll(page, levels, b.click)
		})
		run(fmt.Sprintf("every level, %d wide, with the keyboard", width), func(*testing.T) {
			b.setScreen(width, "dark")
			b.playAll(page, levels, b.tabAndEnter)
		})
	}

	run("hints lead to the break", func(t *testing.T) {
		b.open(page + "#2")
		for range levels[1].Breaking("")[0] {
			b.click("#hint")
			b.click("#hint")
			b.click(".hinted")
		}
		b.waitForText("#verdict h3", "You broke it")
	})

	run("rewind returns to the last breakable state", func(t *testing.T) {
		b.open(page + "#2/AAABBB")
		b.waitForText("#verdict h3", "No violation")
		b.click("#verdict .main")
		b.waitFor("schedule === 'AA'")
	})

	run("a dead end is explained and offers a rewind", func(t *testing.T) {
		b.open(page + "#2")
		for _, move := range "AtBA" {
			b.waitForText("#tip", "")
			b.click(moveButton(move))
		}
		b.waitForText("#tip", "A's GET returned B's token. You cannot break it from here.")
		b.click("#undo")
		b.waitForText("#tip", "You cannot break it from here.")
		b.click("#back")
		b.waitFor("schedule === 'A'")
		b.waitForText("#tip", "You can break it in 4 moves. "+levels[1].Hint)
		b.waitForText("#hint", "Show me")
	})

	// A layout shift would make a fast player hit the wrong button.
	for _, width := range []int{phoneWidth, desktopWidth} {
		run(fmt.Sprintf("the buttons stay where they are, %d wide", width), func(t *testing.T) {
			b.setScreen(width, "light")
			b.open(page + "#2")
			positions := "[...document.querySelectorAll('#moves button, #undo')]" +
				".map(e => Math.round(e.getBoundingClientRect().y))"
			var before, after []int
			b.eval(&before, positions)
			for _, move := range "AtBtAB" {
				b.run("document.querySelector(%s).click()", moveButton(move))
				b.eval(&after, "currentState().final ? [] : "+positions)
				if len(after) == 0 {
					break
				}
				require.Equal(t, before, after, "after %c", move)
				b.waitFor("$('rows').lastChild.getBoundingClientRect().bottom <= innerHeight")
			}
		})
	}

	run("all schedules can be checked before the first move", func(t *testing.T) {
		b.open(page + "#3")
		b.run("localStorage.clear()")
		b.open(page + "#3")
		b.call("Emulation.setEmulatedMedia", object{"features": []object{}})
		var counted string
		b.eval(&counted, "(() => { $('all').click(); return $('all').textContent; })()")
		require.Equal(t, "1 of 22 are safe", counted)
		b.waitForText("#verdict h3", "Safe in every schedule")
		b.setScreen(desktopWidth, "light")
		b.click("#verdict .main")
		b.waitForText("#goal", levels[3].Goal)
	})

	run("arrow keys step through schedules", func(*testing.T) {
		b.open(page + "#1")
		b.click("[data-move=A]")
		b.click("[data-move=a]")
		b.run("document.querySelector('#runs').focus()")
		b.pressKey("ArrowRight")
		b.waitFor("schedule === allSchedules[allSchedules.indexOf('Aa') + 1]")
		b.waitFor("document.activeElement.id === 'runs'")
	})

	run("a delayed command is shown in flight", func(*testing.T) {
		b.open(page + "#2/AA")
		b.waitForText(".in-flight .A", "DEL in flight")
	})

	run("a phone shows the buttons and the code together", func(*testing.T) {
		b.setScreen(phoneWidth, "light")
		b.open(page + "#2/AAtB")
		b.waitFor("$('code').getBoundingClientRect().bottom <= innerHeight")
	})

	run("every state renders", func(t *testing.T) {
		for i, l := range levels {
			b.open(fmt.Sprintf("%s#%d", page, i+1))
			var shown int
			b.eval(&shown, `Object.keys(level.states).map(s => {
				schedule = s;
				drawMoves();
				drawVerdict();
				drawTimeline([]);
			}).length`)
			require.Len(t, l.States, shown)
		}
	})

	// Back undoes a move, a reload keeps the state, and the URL does not reveal the moves.
	run("history", func(t *testing.T) {
		b.open(page + "#2")
		b.click("[data-move=A]")
		b.click("[data-move=t]")
		b.waitFor("schedule === 'At' && location.hash === '#2'")
		b.run("history.back()")
		b.waitFor("schedule === 'A'")
		b.call("Page.reload", nil)
		b.waitFor("document.readyState === 'complete' && " +
			"schedule === 'A' && levelNumber === 2")
		b.click("#levels [aria-current]") // restarts the level
		b.waitFor("schedule === ''")
		b.open(page + "#9/nonsense")
		b.waitFor("schedule === '' && levelNumber === 1")
	})

	run("a schedule can be shared as a link or a command", func(*testing.T) {
		b.run("localStorage.clear()") // the recipient has no saved progress
		for i, l := range levels {
			if breaking := l.Breaking(""); len(breaking) > 0 {
				b.open(fmt.Sprintf("%s#%d/%s", page, i+1, breaking[0]))
				b.waitForText("#verdict h3", "This schedule breaks it")
				b.waitForText("#verdict code:last-child",
					fmt.Sprintf("go test -v ./internal/game/levelgen -run TestWay -way=%d/%s", i+1,
						breaking[0]))
				b.click("#verdict .main") // "Try it yourself"
				b.waitFor("schedule === '' && levelNumber === %v", i+1)
			}
		}
	})

	run("without JavaScript there is a picture", func(t *testing.T) {
		b.setScreen(phoneWidth, "dark")
		b.call("Emulation.setScriptExecutionDisabled", object{"value": true})
		b.open(page)
		b.waitFor("document.querySelector('#picture').checkVisibility()")
		b.waitFor("document.querySelector('#picture').textContent.includes('DEL → 1')")
		b.checkLegibility()
	})

	b.t = t
	require.Empty(t, b.exceptions)
	for _, url := range b.requestedURLs {
		require.Regexp(t, "^(file|data):", url, "the page must need no network")
	}
}

// moveButton returns the selector of a move's button.
func moveButton(move rune) string { return fmt.Sprintf("[data-move=%c]", move) }

// playAll completes every level in order and checks legibility at each step.
func (b *browser) playAll(page string, levels []game.Level, press func(selector string)) {
	b.t.Helper()
	b.open(page)
	b.run("localStorage.clear()")
	b.open(page)
	for i, l := range levels {
		b.waitForText("#goal", l.Goal)
		breaking := l.Breaking("")
		schedule := l.Complete()[0]
		if len(breaking) > 0 {
			schedule = breaking[0]
		}
		for _, move := range schedule {
			b.checkLegibility()
			press(moveButton(move))
			b.waitFor("document.querySelector('#announcement').textContent") // for screen readers
		}
		if len(breaking) > 0 {
			b.waitForText("#verdict h3", "You broke it")
		} else {
			b.waitForText("#verdict h3", "No violation")
			b.checkLegibility()
			press("#verdict .main")
			b.waitForText("#verdict h3", "Safe in every schedule")
		}
		b.checkLegibility()
		if i < len(levels)-1 {
			press("#verdict .main")
		}
	}
	b.waitFor("document.querySelectorAll('#levels .done').length === %v", len(levels))
}
