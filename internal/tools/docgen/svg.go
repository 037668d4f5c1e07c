package docgen

import (
	"fmt"
	"html"
	"strings"
)

// theme has the colours that depend on the page's background. Pictures are transparent.
type theme struct{ text, muted, grid, danger, surface string }

var (
	light = theme{
		text: "#1f2328", muted: "#59636e", grid: "#d1d9e0", danger: "#cf222e", surface: "#eff2f5",
	}
	dark = theme{
		text: "#f0f6fc", muted: "#9198a1", grid: "#3d444d", danger: "#f85149", surface: "#212830",
	}
)

// Colours for both themes.
const (
	green = "#1a7f37"
	red   = "#cf222e"
	white = "#ffffff"
)

// SVG attributes.
const (
	centered  = `text-anchor="middle"`
	bold      = `font-weight="600"`
	monospace = `font-family="ui-monospace, Menlo, Consolas, monospace"`
	dashed    = `stroke-dasharray="3 3"`
	thick     = `stroke-width="3"`
)

func stroke(color string) string { return fmt.Sprintf("stroke=%q", color) }

// canvas collects SVG elements. Later elements cover earlier ones.
type canvas struct{ strings.Builder }

func (c *canvas) rect(x, y, width, height int, fill string, attrs ...string) {
	fmt.Fprintf(c, `<rect x="%d" y="%d" width="%d" height="%d" rx="4" fill=%q %s/>`+"\n",
		x, y, width, height, fill, strings.Join(attrs, " "))
}

func (c *canvas) verticalLine(x, top, bottom int, attrs ...string) {
	fmt.Fprintf(c, `<line x1="%d" y1="%d" x2="%d" y2="%d" %s/>`+"\n",
		x, top, x, bottom, strings.Join(attrs, " "))
}

func (c *canvas) text(x, y int, color, text string, attrs ...string) {
	fmt.Fprintf(c, `<text x="%d" y="%d" fill=%q %s>%s</text>`+"\n",
		x, y, color, strings.Join(attrs, " "), html.EscapeString(text))
}

// svg returns the finished document.
func (c *canvas) svg(width, height int) string {
	const root = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %[1]d %[2]d" ` +
		`width="%[1]d" height="%[2]d" font-family="system-ui, sans-serif" font-size="14">`
	return fmt.Sprintf(root, width, height) + "\n" + c.String() + "</svg>\n"
}
