package docgen

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/tools/gosource"
)

// revealStyle fades the lines in one by one, unless the viewer prefers reduced motion.
const revealStyle = `<style>@keyframes show { from { opacity: 0 } }
@media (prefers-reduced-motion: no-preference) { text { animation: show 0.1s both } }</style>
`

// drawTerminal draws a terminal in which go test prints a timeline.
func drawTerminal(r sim.Record, t theme) string {
	const (
		lineHeight     = 19
		charWidth      = 8.5
		secondsPerLine = 0.45
	)
	output := strings.TrimRight(timeline.Render(r.History, r.Finding, term.NoColour), "\n")
	lines := gosource.Lines("$ go test ./" + r.Folder + "\n\n" + output)
	columns := 0
	for _, line := range lines {
		columns = max(columns, utf8.RuneCountInString(line))
	}
	width := int(float64(columns)*charWidth) + 24
	height := len(lines)*lineHeight + 20

	var c canvas
	c.WriteString(revealStyle)
	c.rect(0, 0, width, height, t.surface)
	for i, line := range lines {
		color := t.text
		if strings.HasPrefix(line, ">>") {
			color = t.danger
		}
		delay := fmt.Sprintf(`style="animation-delay: %.2fs"`, float64(i)*secondsPerLine)
		c.text(12, 24+i*lineHeight, color, line, `xml:space="preserve"`, monospace, delay)
	}
	return c.svg(width, height)
}
